/** Twelve workers on three partitions, with poison records, while workers and brokers are killed. */
import assert from 'node:assert/strict'
import type { LongProcess } from '../../common/testing/process.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { createTopic, openTopic } from '../bench/generator/topic.ts'
import { KafkaTools } from '../kafka/tools.ts'
import { parseBootstrap } from '../lib/bootstrap.ts'
import { ShareGroup } from '../lib/share-group.ts'
import { ThreeBrokers } from '../replication/three-brokers.ts'
import { Ledger } from './ledger.ts'
import { openPython, type StartWorker } from './python.ts'
import { bySource, enableDeadLetters, PROMPT_MEMBERSHIP, readTopic } from './topics.ts'

const TOPIC = 'jobs'
const GROUP = 'workers'
const DELIVERY_LIMIT = 5
const STEP_TIMEOUT_MS = 180_000
/** What each client must accept between two faults. */
const ACCEPTED_PER_STEP = 60

function valueOf(index: number): string {
  const kind = { 7: 'invalid', 23: 'failing' }[index % 50] ?? (index % 10 === 4 ? 'flaky' : 'ok')
  return `${kind} ${index}`
}

/** A process that is killed and started again. */
class Worker {
  acceptedCount = 0
  readonly #start: () => LongProcess
  #process: LongProcess

  constructor(start: StartWorker, args: readonly string[], ledger: Ledger) {
    this.#start = () =>
      start(args, (line) => {
        ledger.add(line)
        if (line.startsWith('accepted')) this.acceptedCount++
      })
    this.#process = this.#start()
  }

  assertRunning(): void {
    assert.equal(this.#process.exited, undefined, `a worker failed:\n${this.#process.recentErrors()}`)
  }

  async kill(): Promise<void> {
    this.#process.signal('SIGKILL')
    await this.#process.exit
  }

  async restart(): Promise<void> {
    this.assertRunning()
    await this.kill()
    this.#process = this.#start()
  }
}

describe('twelve workers on three partitions', function () {
  this.timeout(900_000)

  it('accept or dead-letter every record, and get no accepted record again, while they and the brokers are killed', async () => {
    await using cleanup = new AsyncDisposableStack()
    const [tools, startPython] = [await KafkaTools.open(), await openPython()]
    const config = {
      ...PROMPT_MEMBERSHIP,
      'offsets.topic.num.partitions': '3',
      'share.coordinator.state.topic.num.partitions': '3',
    }
    const brokers = cleanup.adopt(await ThreeBrokers.start(tools, config), (started) => started.end())
    const [address] = parseBootstrap(brokers.bootstrap)
    await createTopic(address, TOPIC, 3, 3)
    const group = new ShareGroup(address, GROUP, TOPIC)
    await group.configure({ 'share.auto.offset.reset': 'earliest' })
    // Kafka 4.3 has no dead letters.
    const deadLetterTopic = brokers.kind === 'ottla' ? await enableDeadLetters(address, group, 3) : undefined

    const ledger = new Ledger()
    const target = [brokers.bootstrap, GROUP, TOPIC]
    const startJava: StartWorker = (args, onLine) => tools.start('share-workers', [...args, '3'], onLine)
    const startWorkers = (count: number, start: StartWorker): Worker[] =>
      Array.from({ length: count }, () => cleanup.adopt(new Worker(start, target, ledger), (worker) => worker.kill()))
    const clients = [startWorkers(2, startJava), startWorkers(6, startPython)]

    const producerArgs = [
      '--bootstrap-server',
      brokers.bootstrap,
      '--topic',
      TOPIC,
      '--reader-property',
      'parse.key=true',
    ]
    const producer = tools.start('kafka-console-producer', producerArgs, () => undefined)
    cleanup.defer(() => producer.signal('SIGKILL'))
    let sentCount = 0
    // Keeps a backlog, so that every kill meets records in flight.
    const feed = setInterval(() => {
      if (sentCount - ledger.deliveredCount > 600) return
      for (let i = 0; i < 20; i++) producer.writeLine(`${sentCount}\t${valueOf(sentCount++)}`)
    }, 50)
    cleanup.defer(() => clearInterval(feed))

    const progress = async (after: string): Promise<void> => {
      const counts = (): number[] =>
        clients.map((workers) => workers.reduce((sum, each) => sum + each.acceptedCount, 0))
      const [before, startMs] = [counts(), performance.now()]
      await waitFor(`Java and Python to accept records after ${after}`, STEP_TIMEOUT_MS, () => {
        for (const worker of clients.flat()) worker.assertRunning()
        return counts().every((count, i) => count >= (before[i] ?? 0) + ACCEPTED_PER_STEP) || undefined
      })
      console.log(
        `      ${after}: ${((performance.now() - startMs) / 1000).toFixed(1)} s, ${counts().join(' and ')} accepted`,
      )
    }
    const restartAllBrokers = async (): Promise<void> => {
      await Promise.all(brokers.ids.map((id) => brokers.kill(id)))
      await Promise.all(brokers.ids.map((id) => brokers.restart(id)))
    }

    await progress('the start')
    // One of them coordinates the group, and one leads the dead-letter topic.
    for (const [round, id] of brokers.ids.entries()) {
      await brokers.kill(id)
      await progress(`the kill of broker ${id}`)
      for (const workers of clients) await workers[round % workers.length]?.restart()
      await progress('the kill of four workers')
      await brokers.restart(id)
      await openTopic(address, TOPIC)
      await progress(`the return of broker ${id}`)
    }
    await restartAllBrokers()
    await progress('the kill of all brokers')

    clearInterval(feed)
    producer.closeInput()
    assert.equal((await producer.exit).code, 0, producer.recentErrors())
    await group.waitForLag(0, STEP_TIMEOUT_MS)
    for (const worker of clients.flat()) worker.assertRunning()
    for (const worker of clients.flat()) await worker.kill()

    const records = new Map((await readTopic(tools, address, TOPIC)).map(({ id, value }) => [id, value]))
    const letters =
      deadLetterTopic === undefined ? undefined : bySource(await readTopic(tools, address, deadLetterTopic))
    console.log(
      `      ${records.size} records, ${ledger.acceptedCount} confirmed acceptances, ${letters?.size ?? 0} dead-lettered`,
    )
    assert.equal(records.size, sentCount)
    assert.deepEqual(ledger.violations(records, letters, DELIVERY_LIMIT).slice(0, 20), [])

    await restartAllBrokers()
    await openTopic(address, TOPIC)
    await group.waitForLag(0)
    for (const partition of [0, 1, 2]) {
      const member = cleanup.adopt(await group.member(partition), (each) => each.disconnect())
      assert.deepEqual(await member.fetch({ maxRecords: 100, maxWaitMs: 2000 }), [], 'a restart undid finished work')
    }
  })
})
