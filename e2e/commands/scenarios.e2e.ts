import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { createServer as createSilentServer } from 'node:net'
import testing from '../../cli/embedded/index.cts'
import { freePort } from '../../common/testing/net.ts'
import { commandsOf } from '../kubernetes/lib/manual.ts'
import { until, untilEqual, values } from '../mirroring/client.ts'
import { connect, defer } from '../mirroring/hooks.ts'
import { Ottla } from '../mirroring/ottla.ts'
import { Cli, numbers } from './cli.ts'

describe('scenarios on Ottla', () => {
  it('lose and repeat no line through a lost acknowledgement and a failover, and report the outage', async () => {
    await using cluster = await testing.startCluster({
      brokers: 3,
      topics: ['events'],
      config: { 'min.insync.replicas': 2 },
    })
    const cli = new Cli(cluster.bootstrapServers.join())
    const printed: string[] = []
    const consumer = cli.start('topic consume events --from-beginning -n 4', printed)
    const producer = cli.start('topic produce events')
    const faults = [
      () => cluster.loseNextAck(),
      () => cluster.moveLeader('events', 0),
      () => cluster.moveLeader('events', 0, 0),
      () => cluster.stopBroker(0),
    ]
    for (const [index, fault] of faults.entries()) {
      await fault()
      producer.writeLine(String(index))
      await untilEqual('the lines', () => printed, numbers(index + 1))
    }
    producer.closeInput()
    for (const child of [producer, consumer]) assert.equal((await child.exit).code, 0, child.recentErrors())
    assert.equal(cluster.lostAcks, 1)
    assert.deepEqual(values(await connect(cluster.bootstrapServers.join()).read('events')), numbers(4))
    await cluster.stopBroker(1)
    const { status, stdout } = await cli.run('cluster status')
    assert.match(stdout, /critical UnderMinIsr.*Broker 0 is down/s)
    assert.equal(status, 4)
    const refused = cli.start('topic produce events --timeout 5')
    refused.writeLine('while the input stays open')
    assert.equal((await refused.exit).code, 1)
    assert.match(refused.recentErrors(), /NOT_ENOUGH_REPLICAS/)
  })

  it('fail if a signal cuts the output short, and obey one during an outage', async () => {
    await using cluster = await testing.startCluster({ topics: ['events'] })
    const cli = new Cli(cluster.bootstrapServers.join())
    await cli.text('topic produce events', 'one')
    const printed: string[] = []
    const start = (flags: string) => cli.start(`topic consume events --from-beginning ${flags}`, printed)
    const [limited, following, member] = [start('-n 2'), start('--raw'), start('--group audit')]
    await untilEqual('the lines', () => printed, ['one', 'one', 'one'])
    assert.equal((await limited.stop()).code, 143)
    assert.equal((await following.stop()).code, 0)
    await cluster.close()
    assert.equal((await member.stop(15_000)).code, 1)
    assert.match(member.recentErrors(), /may read the latest records again/)
  })

  it('name the web port, a directory as input, and a gap in the acknowledged records', async () => {
    await using cluster = await testing.startCluster({ topics: ['events'] })
    await new Cli(new URL(cluster.consoleUrl).host).fails('topic list', 2, /check that it is a Kafka port/)
    const cli = new Cli(cluster.bootstrapServers.join())
    assert.match(await cli.bash('ottla topic produce events < . 2>&1 || echo $?'), /is a directory\n2\n/)
    await cluster.failNext('Produce', 'OUT_OF_ORDER_SEQUENCE_NUMBER')
    await cli.fails('topic produce events', 2, /may have lost some/, 'one')
  })

  it('reset more offsets than one commit holds', async () => {
    await using cluster = await testing.startCluster({ topics: [{ name: 'wide', partitions: 60 }] })
    const cli = new Cli(cluster.bootstrapServers.join())
    // Each offset's record repeats the group id, so this stands in for 10,000 partitions.
    const group = 'g'.repeat(20_000)
    await cli.text(`group reset ${group} --topic wide --to-earliest -y`)
    assert.partialDeepStrictEqual(await cli.json(`group describe ${group}`), {
      partitions: numbers(60).map((_, partition) => ({ partition, offset: 0 })),
    })
  })

  it('name an address that is silent or closed', async () => {
    const port = await freePort()
    const cli = new Cli(`127.0.0.1:${port}`)
    const server = createSilentServer((socket) => socket.resume()).listen(port, '127.0.0.1')
    await cli
      .fails('topic list --timeout 5', 1, /did not answer within 1 s/)
      .finally(() => once(server.close(), 'close'))
    await cli.fails('topic list', 1, /cannot connect to .*ECONNREFUSED/)
  })

  it("run the manual's first steps, complete in bash, follow new partitions, and end with a pipe", async () => {
    const { client } = await Ottla.start()
    const cli = new Cli(client.bootstrap)
    assert.match(
      await cli.bash(commandsOf('docs/start/standalone.md', 'Write and read records').join('\n')),
      /^hello$.*billing +classic +Empty +0/ms,
    )
    const complete = (line: string) =>
      `COMP_LINE='${line}' COMP_POINT=${line.length} _ottla ottla '${line.split(' ').at(-1)}'; echo "\${COMPREPLY[@]}"`
    const lines = [
      'ottla to',
      'ottla group de',
      'ottla topic consume --from',
      `ottla topic describe -b ${client.bootstrap} or`,
      'ottla topic consume orders --group ',
    ]
    assert.equal(
      await cli.bash(['eval "$(ottla completion bash)"', ...lines.map(complete)].join('\n')),
      'topic\ndescribe delete\n--from-beginning --from-datetime\norders\nbilling\n',
    )
    const printed: string[] = []
    cli.start('topic consume orders --tail 1', printed)
    await until('the old record', () => printed.includes('hello'))
    await client.addPartitions('orders', 4)
    await cli.text('topic produce orders --partition 3', numbers(100_000).join('\n'))
    await untilEqual('the new records', () => printed, ['hello', ...numbers(100_000)])
    assert.equal(await cli.bash('ottla topic consume orders --partition 3 --from-beginning | head -1'), '0\n')
  })

  it('decode by a registry, with exact numbers', async () => {
    const cli = new Cli((await Ottla.start()).client.bootstrap)
    const port = await freePort()
    const schema = JSON.stringify({ type: 'record', name: 'Order', fields: [{ name: 'id', type: 'long' }] })
    const registry = createServer(({ url }, response) =>
      response.writeHead(url?.includes('/ids/1') ? 200 : 404).end(JSON.stringify({ schema })),
    ).listen(port, '127.0.0.1')
    defer(() => void registry.close())
    const records = ['0000000001feffffffffffffffff01', '000000000202'].map((hex) =>
      JSON.stringify({ value: Buffer.from(hex, 'hex').toString('base64'), valueEncoding: 'base64' }),
    )
    await cli.text('topic produce avro --input json --partition 0', records.join('\n'))
    const consume = `topic consume avro --from-beginning -e --schema-registry http://127.0.0.1:${port}`
    const { stdout, stderr } = await cli.run(consume)
    assert.match(stdout, /^\{"id":9223372036854775807\}\n\\u0000/)
    assert.match(stderr, /schema 2 are printed undecoded/)
    const json = await cli.fails(`${consume} -o json`, 3, /printed undecoded/)
    assert.match(json, /"decoded":\{"value":\{"schemaId":1,"data":\{"id":9223372036854775807\}/)
    assert.match(await cli.text('topic produce again --input json', json), /2 records/)
  })
})
