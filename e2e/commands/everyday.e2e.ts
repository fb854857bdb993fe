/** The same commands against Ottla and Kafka. Kafka's Java client and kcat check the outcomes. */
import assert from 'node:assert/strict'
import { runProgramOk } from '../../common/testing/process.ts'
import { Session } from '../differential/session.ts'
import { countingTopology, settle, StreamsMember } from '../differential/streams-member.ts'
import { KafkaTools } from '../kafka/tools.ts'
import { numbered, until, untilEqual, values, type Client } from '../mirroring/client.ts'
import { defer, sourceKafka } from '../mirroring/hooks.ts'
import { Ottla } from '../mirroring/ottla.ts'
import { Cli, numbers } from './cli.ts'

for (const [name, start] of Object.entries({ Ottla: () => Ottla.start(), Kafka: sourceKafka })) {
  describe(`everyday commands on ${name}`, () => {
    let java: Client
    let cli: Cli

    beforeEach(async () => {
      java = (await start()).client
      cli = new Cli(java.bootstrap)
    })

    it('manage a topic, and change nothing without consent', async () => {
      await cli.text('topic create orders --partitions 2 --config retention.ms=7200000')
      await cli.fails('topic create orders', 2, /TOPIC_ALREADY_EXISTS/)
      assert.deepEqual(await cli.json('topic create orders --if-not-exists'), { name: 'orders', applied: false })
      await java.send('orders', numbered('a', 3, 2))
      await cli.fails('topic alter orders --partitions 1 --config retention.ms=1 -y', 2, /INVALID_PARTITIONS/)
      await cli.fails('topic delete orders', 2, /add --yes/)
      assert.match(await cli.text('topic delete orders --dry-run -y'), /orders +2 +up to 3/)
      assert.match(await cli.typed('topic delete orders', 'n\n'), /nothing was changed/)
      assert.partialDeepStrictEqual(await cli.json('topic describe orders'), {
        configs: { 'retention.ms': '7200000' },
        partitions: [{ startOffset: 0, endOffset: 2 }, { endOffset: 1 }],
      })
      await cli.text(
        'topic alter orders --partitions 4 --delete-config retention.ms --config cleanup.policy=compact,delete -y',
      )
      await untilEqual('partitions', async () => (await java.replicas('orders')).length, 4)
      assert.partialDeepStrictEqual(await java.config('orders'), {
        'retention.ms': '604800000',
        'cleanup.policy': 'compact,delete',
      })
      assert.match(await cli.text('topic list'), /^orders +4 +1$/m)
      await cli.typed('topic delete orders missing --if-exists', 'y\n')
      await until('the deletion', async () => !(await java.topics()).includes('orders'))
      await cli.fails('topic consume orders', 2, /does not exist/)
      assert.partialDeepStrictEqual(JSON.parse((await cli.run('cluster status -o json')).stdout), {
        brokers: [{ isDown: false, address: java.bootstrap }],
      })
    })

    it('partition as Java does, and copy records exactly through JSON', async () => {
      const input = numbers(50)
        .map((n) => `key${n}:${n}\n`)
        .join('')
      await cli.text('topic produce keyed --key-separator : --header from=test --compression zstd', input)
      await runProgramOk(
        'kcat',
        ['-b', java.bootstrap, ...'-P -t other -K: -z gzip -X partitioner=murmur2'.split(' ')],
        { input },
      )
      const placed = async (topic: string) =>
        (await java.read(topic)).map(({ partition, key, value }) => [partition, key, value])
      assert.deepEqual(await placed('keyed'), await placed('other'))
      await cli.fails(
        'topic produce other --input json',
        2,
        /like seconds.*after 1 ack.*line 2: .*--repartition/s,
        '{"value":"","timestamp":1700000000}\n{"value":"","partition":9}',
      )
      const binary = Buffer.from(numbers(256).map(Number))
      const odd = [
        { value: null },
        { key: '', value: '\x1b[2J\n' },
        { value: binary.toString('base64'), valueEncoding: 'base64' },
      ]
      await cli.text(
        'topic produce keyed --input json --partition 1',
        odd.map((each) => JSON.stringify(each)).join('\n'),
      )
      await cli.bash(
        'ottla topic consume keyed --from-beginning -e -o json | ottla topic produce copy --input json --compression lz4',
      )
      assert.deepEqual(await java.read('copy'), await java.read('keyed'))
      const { stdoutBytes } = await runProgramOk('kcat', [
        '-b',
        java.bootstrap,
        ...'-C -t copy -p 1 -o -1 -e'.split(' '),
      ])
      assert.deepEqual(stdoutBytes.subarray(0, -1), binary)
      assert.deepEqual((await cli.run('topic consume copy --partition 1 --tail 1 -e --raw')).stdoutBytes, stdoutBytes)
      assert.equal(await cli.text('topic consume copy --partition 1 --tail 3 -n 2'), 'null\n\\u001b[2J\\n\n')
    })

    it('fit batches to the topic, start anywhere, and skip aborted records', async () => {
      await java.createTopic('small', 1, { 'max.message.bytes': '2000' })
      await cli.fails(
        'topic produce small',
        2,
        /after 1000 ack.*refused line 1001; no later.*MESSAGE_TOO_LARGE/s,
        [...numbers(1000), 'x'.repeat(3000), 'never'].join('\n'),
      )
      assert.deepEqual(values(await java.read('small')), numbers(1000))
      await java.createTopic('table', 1, { 'cleanup.policy': 'compact' })
      const keyless = ['a', null, 'c'].map((key) => JSON.stringify({ key, value: String(key) })).join('\n')
      await cli.fails('topic produce table --input json', 2, /refused line 2; no later.*INVALID_RECORD/s, keyless)
      assert.deepEqual(values(await java.read('table')), ['a'])
      const time = new Date().toISOString()
      for (const step of ['abort', 'commit'] as const) {
        await java.begin('writer', 'small', numbered(step, 1))
        await java.end('writer', step)
      }
      await untilEqual('the end', () => java.offset('small', 'latest'), 1004)
      assert.equal(await cli.text(`topic consume small --from-datetime ${time} -e`), 'abort-0\ncommit-0\n')
      assert.equal(
        await cli.text('topic consume small --offset 999 -e --isolation-level read_committed'),
        '999\ncommit-0\n',
      )
      await java.deleteRecords('small', 500)
      assert.equal(await cli.fails('topic consume small --offset 7 -n 1', 3, /no longer has offset 7/), '500\n')
    })

    it('share offsets with Java, show lag, and reset and delete groups', async () => {
      await java.createTopic('jobs')
      await java.send('jobs', numbered('job', 10))
      assert.equal(await cli.text('topic consume jobs --group work --from-beginning -n 2'), 'job-0\njob-1\n')
      assert.match(await cli.text('group list --topic jobs'), /^work +classic +Empty +8$/m)
      assert.deepEqual(
        values(await java.consume('jobs', 'work', 8, { 'group.protocol': 'consumer' })),
        values(numbered('job', 10).slice(2)),
      )
      await cli.text('group reset work --topic jobs:0 --shift-by -3 -y')
      await cli.text('group reset work --all-topics --to-earliest --dry-run')
      assert.deepEqual(await java.groupOffsets('work'), { 'jobs-0': 7 })
      assert.deepEqual(await cli.json('group describe work'), {
        groupId: 'work',
        type: 'consumer',
        protocolType: 'consumer',
        state: 'Empty',
        lag: 3,
        minLag: 3,
        maxLag: 3,
        members: [],
        partitions: [{ topic: 'jobs', partition: 0, offset: 7, endOffset: 10, lag: 3, maxLag: 3 }],
      })
      await cli.text('group delete work -y')
      assert.deepEqual(await java.groupOffsets('work'), {})
    })

    it('split a topic between members, and commit at Ctrl-C', async () => {
      await java.createTopic('split', 2)
      const outputs: string[][] = [[], []]
      const members = outputs.map((lines) => cli.start('topic consume split --group pair --from-beginning', lines))
      await until('the assignment', async () => (await cli.run('group describe pair')).stdout.includes('split:1\n'))
      await java.send('split', numbered('a', 2, 2))
      await untilEqual('the outputs', () => outputs.toSorted((a, b) => a.join().localeCompare(b.join())), [
        ['a-0'],
        ['a-1'],
      ])
      await cli.fails('group reset pair --topic split --to-earliest -y', 1, /stop its members/)
      for (const member of members) member.signal('SIGINT')
      for (const member of members) assert.equal((await member.exit).code, 0, member.recentErrors())
      assert.deepEqual(await java.groupOffsets('pair'), { 'split-0': 1, 'split-1': 1 })
    })

    it('describe, reset and delete a streams group, as does kafka-streams-groups', async () => {
      const session = new Session(Number(java.bootstrap.split(':')[1]))
      defer(() => session.close())
      const tools = await KafkaTools.open()
      const streamsGroups = async (line: string): Promise<string> =>
        (await tools.runOk('kafka-streams-groups', ['--bootstrap-server', java.bootstrap, ...line.split(' ')])).stdout
      await session.topic('views', {}, 1, 2)
      await session.topic('clicks')
      await cli.text('group reset app --topic views:0 --to-offset 1 -y')
      const member = new StreamsMember(session, 'app', countingTopology('app', ['views', 'clicks']))
      await settle([member])

      const described = await cli.text('group describe app')
      assert.match(described, /^app +streams +Stable +2\.\.5$/m)
      assert.match(described, / app-counts-repartition:0,1 clicks:0 views:0,1$/m)
      assert.match(described, /^member +member-process +0:0,1 1:0,1 +-$/m)
      assert.partialDeepStrictEqual(await cli.json('group describe app'), {
        members: [{ tasks: { processId: 'member-process', active: [{ subtopologyId: '1', partitions: [0, 1] }] } }],
      })
      assert.match(await streamsGroups('--list --state'), /^app +Stable/m)
      assert.match(
        await streamsGroups('--describe --group app --members'),
        /member-process .*ACTIVE: 0:\[0,1\]; ?1:\[0,1\]/,
      )
      await cli.fails('group delete app -y', 1, /stop its members/)

      await member.leave()
      const { status, stderr } = await cli.run('group reset app --topic views:0 --shift-by 1 -y')
      assert.equal(status, 0, stderr)
      assert.match(stderr, /keeps its state/)
      assert.match(await cli.text('group list --topic views'), /^app +streams +Empty +1$/m)
      const single = new StreamsMember(session, 'viewer', countingTopology('viewer', ['views']))
      await cli.text('group reset viewer --topic views --to-earliest -y')
      await settle([single])
      assert.match(await streamsGroups('--describe --group viewer'), /^viewer +views +0 +3/m)
      await single.leave()
      await streamsGroups('--reset-offsets --group viewer --input-topic views --to-latest --execute')
      assert.deepEqual(await java.groupOffsets('viewer'), { 'views-0': 3, 'views-1': 0 })
      await streamsGroups('--delete-offsets --group viewer --input-topic views')
      assert.deepEqual(await java.groupOffsets('viewer'), {})
      await streamsGroups('--delete --group viewer --delete-all-internal-topics')
      await cli.text('group delete app -y')
      assert.doesNotMatch(await cli.text('group list'), /streams/)
      const internal = async () => (await java.topics()).filter((topic) => topic.includes('-counts-')).sort()
      await untilEqual('the internal topics', internal, ['app-counts-changelog', 'app-counts-repartition'])
    })

    it('describe, reset and delete a share group', async () => {
      await java.createTopic('tasks')
      await java.send('tasks', numbered('task', 5))
      const args = ['--bootstrap-server', java.bootstrap, '--topic', 'tasks', '--group', 'queue']
      const tools = await KafkaTools.open()
      const worker = tools.start('kafka-console-share-consumer', args, assert.fail)
      defer(async () => {
        await worker.stop()
      })
      await until('the member', async () =>
        /share +Stable.*tasks:0/s.test((await cli.run('group describe queue')).stdout),
      )
      await worker.stop()
      await cli.text('group reset queue --topic tasks --to-offset 3 -y')
      assert.partialDeepStrictEqual(await cli.json('group describe queue'), { lag: 2, partitions: [{ offset: 3 }] })
      assert.match(
        (await tools.runOk('kafka-console-share-consumer', [...args, '--max-messages', '1'])).stdout,
        /^task-3$/m,
      )
      await cli.text('group delete queue -y')
      await cli.fails('group describe queue', 2, /does not exist/)
    })
  })
}
