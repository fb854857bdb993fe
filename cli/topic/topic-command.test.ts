import assert from 'node:assert/strict'
import { deleteRecordsApi } from '../../broker/protocol/messages/21-delete-records.ts'
import { partitionForKey } from '../../common/partition-for-key.ts'
import { Client } from '../client/client.ts'
import { Ottla } from '../shared/testing/run-ottla.ts'
import { suiteCluster } from '../shared/testing/suite-cluster.ts'

const ALL = '--from-beginning -e'
const BINARY = Buffer.from([0xef, 0xbb, 0xbf, ...Array(256).keys(), 0x0d, 0x0a])

const jsonLines = (records: readonly object[]): string => records.map((each) => JSON.stringify(each)).join('\n')

describe('ottla topic', () => {
  const cluster = suiteCluster()
  let ottla: Ottla
  before(() => {
    ottla = new Ottla('-b', cluster().addresses.bootstrapServers.join())
  })

  it('creates, alters, lists and deletes a topic, and changes nothing without consent', async () => {
    await ottla.text('topic create orders --partitions 2 --config retention.ms=7200000')
    await ottla.exits(2, 'topic create orders', /TOPIC_ALREADY_EXISTS/)
    assert.deepEqual(await ottla.json('topic create orders --if-not-exists'), { name: 'orders', applied: false })
    await ottla.text('topic produce orders --partition 1', 'a\nb')
    await ottla.exits(2, 'topic alter orders --partitions 1 --config retention.ms=1 -y', /INVALID_PARTITIONS/)
    await ottla.exits(2, 'topic delete orders', /add --yes/)
    assert.match(await ottla.text('topic delete orders --dry-run -y'), /orders +2 +up to 2/)
    await ottla.text('topic alter orders --partitions 3 --config segment.ms=600000 -y')
    assert.partialDeepStrictEqual(await ottla.json('topic describe orders'), {
      configs: { 'retention.ms': '7200000', 'segment.ms': '600000' },
      partitions: [{ endOffset: 0 }, { endOffset: 2 }, { endOffset: 0 }],
    })
    assert.match(await ottla.text('topic list'), /^orders +3 +1$/m)
    await ottla.text('topic delete orders missing --if-exists -y')
    await ottla.exits(2, 'topic describe orders', /does not exist/)
  })

  it('stores each line once despite a lost acknowledgement, and reads from any place', async () => {
    cluster().loseNextAck()
    await ottla.text('topic produce plain --key-separator : --compression gzip', 'a:1\r\nb:ä\t\ufffd\nc:3:4')
    assert.equal(await ottla.text(`topic consume plain ${ALL} --key-separator =`), 'a=1\nb=ä\t\ufffd\nc=3:4\n')
    assert.equal(await ottla.text('topic consume plain --tail 1 -e'), '3:4\n')
    assert.equal(await ottla.text('topic consume plain --from-datetime 1h -n 1'), '1\n')
    await ottla.exits(2, 'topic consume plain --offset 4', /ends at offset 3/)
  })

  it('copies records exactly through JSON, and warns once where text would not', async () => {
    const cases = [
      [{ value: null }, '-e', /null value/],
      [{ value: null }, '--raw', /null value/],
      [{ value: 'v' }, '--key-separator :', /null key/],
      [{ key: 'a:b', value: 'v' }, '--key-separator :', /contains the separator/],
      [{ value: 'a\nb' }, '-e', /were escaped/],
      [{ value: 'a\nb' }, '--raw', /contains the delimiter/],
      [{ value: 'a\r' }, '--raw', /contains the delimiter/],
      [{ value: 'a|' }, '--delimiter ||', /contains the delimiter/],
      [{ value: '/w==', valueEncoding: 'base64' }, '-e', /not UTF-8/],
    ] as const
    await ottla.text('topic produce odd --input json --header h=1', jsonLines(cases.map(([record]) => record)))
    for (const [offset, [, flags, warning]] of cases.entries())
      await ottla.exits(0, `topic consume odd --offset ${offset} -n 1 ${flags}`, warning)
    await ottla.exits(0, `topic consume odd ${ALL}`, /^.*first at offset 0 of odd-0.*\n$/)
    const exported = await ottla.text(`topic consume odd ${ALL} --json`)
    await ottla.exits(2, 'topic produce copy --json', /add --input json/, exported)
    await ottla.exits(0, 'topic produce wrapped', /add --input json/, exported)
    await ottla.text('topic produce wrapped --input text --json', exported)
    await ottla.text('topic produce copy --input json', exported)
    assert.equal(await ottla.text(`topic consume copy ${ALL} -o json`), exported.replaceAll('"odd"', '"copy"'))
  })

  it('keeps every byte of a whole file, and between delimiters', async () => {
    await ottla.text('topic produce files --whole', BINARY)
    await ottla.exits(2, 'topic produce files --whole', /input is empty/)
    assert.deepEqual((await ottla.run(`topic consume files ${ALL} --raw --delimiter=`)).bytes, BINARY)
    const framed = Buffer.from([...BINARY, 0xff, 0, ...BINARY, 0xff, 0])
    assert.match(await ottla.text('topic produce files --delimiter \\xff\\0', framed), /2 records/)
    const { bytes, stderr } = await ottla.run('topic consume files --offset 1 -e --raw --delimiter \\xff\\0')
    assert.deepEqual([bytes, stderr], [framed, ''])
    await ottla.exits(2, 'topic produce files --delimiter \\q', /only the escapes/)
    await ottla.exits(2, 'topic produce files --delimiter=', /use --whole/)
  })

  it('warns once if it splits a document into lines', async () => {
    for (const input of [BINARY, '\n\x05alice', '{\n  "id": 1\n}'])
      await ottla.exits(0, 'topic produce cut', /^.*see --whole.*\n$/, input)
    await ottla.text('topic produce cut', '{"id":1}\n\x1b[1mlog\tline')
  })

  for (const [error, config, fault] of [
    ['INVALID_RECORD', 'cleanup.policy=compact', { key: null }],
    ['INVALID_TIMESTAMP', 'message.timestamp.after.max.ms=60000', { timestamp: 2 ** 50 }],
    ['MESSAGE_TOO_LARGE', 'max.message.bytes=2000', { value: 'x'.repeat(3000) }],
  ] as const) {
    it(`stores all lines before one that gets ${error}, and names exactly the later ones`, async () => {
      await ottla.text(`topic create ${error} --partitions 3 --config ${config}`)
      const lines = Array.from({ length: 300 }, (_, index) => index + 1)
      const faults: Record<number, object> = { 150: { ...fault, partition: 1 }, 200: { ...fault, partition: 0 } }
      const input = jsonLines(lines.map((line) => ({ key: `${line}`, value: `${line}`, ...faults[line] })))
      const { exitCode, stderr } = await ottla.run(`topic produce ${error} --input json`, input)
      assert.equal(exitCode, 2)
      assert.match(stderr, new RegExp(`refused line 150;.*\\(${error}\\)`, 's'))
      const isNamed = (line: number): boolean => {
        const partition = partitionForKey(Buffer.from(`${line}`), 3)
        return !faults[line] && line <= Number(new RegExp(`partition ${partition} up to line (\\d+)`).exec(stderr)?.[1])
      }
      const stored = (await ottla.text(`topic consume ${error} ${ALL}`)).trim().split('\n').map(Number)
      assert.deepEqual(
        stored.sort((a, b) => a - b),
        lines.filter((line) => line < 150 || isNamed(line)),
      )
    })
  }

  it('stops at a malformed line, and claims nothing about lines whose outcome is unknown', async () => {
    await ottla.exits(2, 'topic produce stops --key-separator :', /line 2: it has no key separator/, 'a:1\nb\nc:3')
    cluster().failNext('Produce', 'UNKNOWN_SERVER_ERROR')
    await ottla.exits(1, 'topic produce stops', /from line 1 on, check the topic/, 'd')
    assert.equal(await ottla.text(`topic consume stops ${ALL}`), '1\n')
  })

  it('exits with 3 if it skips deleted records, or loses its last commit', async () => {
    await ottla.text('topic produce gaps', 'a\nb')
    const servers = [{ host: '127.0.0.1', port: Number(cluster().addresses.bootstrapServers[0]?.split(':')[1]) }]
    const client = new Client({ servers, security: {}, clientId: 'test', timeoutMs: 10_000 })
    const topics = [{ name: 'gaps', partitions: [{ partitionIndex: 0, offset: 1 }] }]
    await client.send('any', [deleteRecordsApi, 0, 2], { topics, timeoutMs: 10_000 }).finally(() => client.close())
    assert.equal(await ottla.exits(3, 'topic consume gaps --offset 0 -e', /no longer has offset 0/), 'b\n')
    cluster().failNext('OffsetCommit', 'REBALANCE_IN_PROGRESS')
    assert.equal(await ottla.exits(3, `topic consume gaps ${ALL} --group g`, /rebalanced before a commit/), 'b\n')
  })
})
