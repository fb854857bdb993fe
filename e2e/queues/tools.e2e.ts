/** Kafka's command line tools on share groups. */
import assert from 'node:assert/strict'
import { globSync } from 'node:fs'
import { join } from 'node:path'
import { waitFor } from '../../common/testing/wait.ts'
import { createTopic, endOffsets, openTopic } from '../bench/generator/topic.ts'
import { Acknowledge } from '../lib/share-group.ts'
import { SingleBroker } from './single-broker.ts'
import { append } from './topics.ts'

const VALUES = ['a', 'b', 'c', 'd', 'e']

describe("Kafka's tools", () => {
  let world: SingleBroker
  const shareGroups = (args: string): Promise<string> => world.run('kafka-share-groups', args)

  before(async () => (world = await SingleBroker.start()))
  after(() => world.stop())

  it('configure a group, consume from it, and describe, reset and delete it', async () => {
    await createTopic(world.broker, 'jobs', 1, 1)
    await append(world.broker, 'jobs', VALUES)
    await world.run('kafka-configs', '--group jobs --alter --add-config share.auto.offset.reset=earliest')
    assert.match(await world.run('kafka-configs', '--group jobs --describe'), /share.auto.offset.reset=earliest/)
    assert.deepEqual(await world.consume('jobs', 5), VALUES)
    await append(world.broker, 'jobs', ['f', 'g'])

    assert.match(await shareGroups('--list --state'), /^jobs Empty/m)
    assert.match(await world.run('kafka-groups', '--list'), /^jobs Share share/m)
    assert.equal((await world.run('kafka-consumer-groups', '--list')).trim(), '')
    // Kafka stores the start offset one write late.
    const startOffset = world.broker.kind === 'ottla' ? '5' : '[05]'
    assert.match(await shareGroups('--describe --group jobs'), new RegExp(`^jobs jobs 0 ${startOffset} 2`, 'm'))

    assert.match(
      await shareGroups('--reset-offsets --group jobs --topic jobs --to-earliest --execute'),
      /^jobs jobs 0 0/m,
    )
    assert.deepEqual(await world.consume('jobs', 7), [...VALUES, 'f', 'g'])
    assert.match(await shareGroups('--delete-offsets --group jobs --topic jobs'), /^jobs Successful/m)
    assert.doesNotMatch(await shareGroups('--describe --group jobs'), /^jobs jobs/m)
    assert.match(await shareGroups('--delete --group jobs'), /was successful/)
    assert.doesNotMatch(await shareGroups('--list'), /jobs/)
  })

  it('show the members of an active group, and refuse to reset or delete it', async () => {
    await using cleanup = new AsyncDisposableStack()
    await world.queue('active', VALUES)
    const args = ['--bootstrap-server', world.broker.bootstrap, '--group', 'active']
    const lines: string[] = []
    const consumer = world.tools.start('kafka-console-share-consumer', [...args, '--topic', 'active'], (line) =>
      lines.push(line),
    )
    cleanup.defer(async () => {
      await consumer.stop()
    })
    await waitFor('the records', 60_000, () => lines.includes('e') || undefined)

    assert.match(await shareGroups('--describe --group active --members'), /console-share-consumer 1 active:0/)
    assert.match(await shareGroups('--describe --group active --state'), /^active .* Stable 1/m)
    for (const change of ['--reset-offsets --topic active --to-earliest --execute', '--delete']) {
      const { stdout, stderr } = await world.tools.run('kafka-share-groups', [...args, ...change.split(' ')])
      assert.match(stdout + stderr, /not empty/i)
    }
  })

  it('release a record until the delivery limit', async () => {
    const group = await world.queue('released', ['a'])
    const lines = await world.consume('released', 5, '--release --formatter-property print.delivery=true')
    assert.deepEqual(
      lines,
      [1, 2, 3, 4, 5].map((count) => `Delivery:${count}\ta`),
    )
    await group.waitForLag(0)
  })

  it('read __consumer_offsets with each formatter, and skip what they do not know', async () => {
    const member = await (await world.queue('stored', VALUES)).member()
    await member.acknowledge(await member.fetch({ maxRecords: 2 }), Acknowledge.ACCEPT)
    await member.disconnect()
    await world.consume('stored', 1)
    await world.run('kafka-console-consumer', '--topic stored --group classic --from-beginning --max-messages 5')

    const count = (await endOffsets(await openTopic(world.broker, '__consumer_offsets'))).get(0) ?? 0
    const formatters = {
      OffsetsMessageFormatter: /"group":"classic","topic":"stored"/,
      GroupMetadataMessageFormatter: /"group":"classic"/,
      ShareGroupMessageFormatter: /"groupId":"stored".*"subscribedTopicNames":\["stored"\]/,
    }
    for (const [name, expected] of Object.entries(formatters)) {
      const source = `--topic __consumer_offsets --partition 0 --offset earliest --max-messages ${count}`
      assert.match(
        await world.run('kafka-console-consumer', `${source} --formatter org.apache.kafka.tools.consumer.${name}`),
        expected,
      )
    }

    await world.broker.stop()
    const files = globSync(join(world.broker.dataFolder, '__consumer_offsets-0', '*.log')).join()
    const { stdout, stderr } = await world.tools.runOk('kafka-dump-log', ['--offsets-decoder', '--files', files])
    await world.broker.start()
    assert.match(stdout, /"groupId":"stored"/)
    assert.match(stdout, /"group":"classic"/)
    assert.doesNotMatch(stdout + stderr, /exception|error at offset/i)
  })
})
