/** `ottla start` grows from three brokers to five, and `ottla rebalance` spreads a topic over them while the console shows it. */
import assert from 'node:assert/strict'
import { incrementalAlterConfigsApi } from '../../broker/protocol/messages/44-incremental-alter-configs.ts'
import { LongProcess, runProgram, runProgramOk } from '../../common/testing/process.ts'
import { waitFor } from '../../common/testing/wait.ts'
import type { RebalancePreview, RebalanceProgress } from '../../crds/types/cluster-balance.ts'
import { createTopic, withConnection } from '../bench/generator/topic.ts'
import { Tab } from './chromium.ts'
import { LOW_CONTRAST, NAMELESS } from './page-checks.ts'
import { StandaloneBrokers } from './standalone-brokers.ts'
import { world } from './world.ts'

const TOPIC = 'orders'
const PARTITIONS = 10
const WAIT_MS = 30_000
const BROKER_RESOURCE = 4

interface Listed {
  readonly leader: number
  readonly replicas: readonly { readonly id: number }[]
}

describe('ottla rebalance', function () {
  this.timeout(120_000)
  let brokers: StandaloneBrokers
  let original: number[][]
  let recordCount = 0

  const address = () => ({ host: '127.0.0.1', port: brokers.portOf(0) })
  const recordOf = (index: number): string => `${index}:${String(index).padEnd(1000, '.')}`
  const kcat = async (args: readonly string[], input = ''): Promise<string> =>
    (await runProgramOk('kcat', ['-b', brokers.bootstrap, '-t', TOPIC, ...args], { input })).stdout
  const produce = (length: number): Promise<string> =>
    kcat(
      ['-P', '-K:', '-X', 'enable.idempotence=true'],
      Array.from({ length }, () => recordOf(recordCount++)).join('\n'),
    )
  const partitions = async (): Promise<Listed[]> =>
    (JSON.parse(await kcat(['-L', '-J'])) as { topics: [{ partitions: Listed[] }] }).topics[0].partitions
  const assignment = async (): Promise<number[][]> =>
    (await partitions()).map(({ replicas }) => replicas.map(({ id }) => id))

  async function rebalance(...options: string[]): Promise<string> {
    const { command, args } = brokers.command('rebalance', ...options)
    const { status, stdout, stderr } = await runProgram(command, args)
    assert.equal(status, 0, stderr)
    return stdout
  }

  async function startExecuting(): Promise<LongProcess> {
    const { command, args } = brokers.command('rebalance', '--execute', '--json')
    const cli = new LongProcess(command, args)
    await waitFor('its progress', WAIT_MS, () => cli.recentErrors().includes('Rebalance: running') || undefined)
    return cli
  }

  async function throttle(bytesPerSecond: number): Promise<void> {
    const configs = [{ name: 'ottla.rebalance.bytes.per.second', configOperation: 0, value: String(bytesPerSecond) }]
    const resources = [{ resourceType: BROKER_RESOURCE, resourceName: '', configs }]
    const { responses } = await withConnection(address(), (each) =>
      each.call(incrementalAlterConfigsApi, 1, { resources }),
    )
    assert.equal(responses[0]?.errorCode, 0)
  }

  before(async () => {
    brokers = await StandaloneBrokers.start(3)
    await createTopic(address(), TOPIC, PARTITIONS, 3)
    await produce(40_000)
    original = await assignment()
    await brokers.stop()
    brokers = await StandaloneBrokers.start(5, brokers.dataDir)
  })
  after(() => brokers.stop())

  it('previews the moves, and moves nothing', async () => {
    const { before, after, bytes } = await waitFor('the load reports', WAIT_MS, async () => {
      const preview = JSON.parse(await rebalance('--json')) as RebalancePreview
      return preview.bytes > 0 ? preview : undefined
    })
    assert.ok(before.skew.disk > 1.6 && after.skew.disk < 1.2, JSON.stringify([before, after]))
    assert.ok(bytes > 40e6 && bytes < 60e6, `${bytes} bytes for 12 replicas of 4 MB`)
    assert.match(await rebalance(), /^4 +0 -> 6 +0 -> 2 /m)
    assert.deepEqual(await assignment(), original)
  })

  it('continues after Ctrl-C, and shows in the console', async () => {
    await throttle(10_000)
    const cli = await startExecuting()
    cli.signal('SIGINT')
    assert.equal((await cli.exit).code, 130)
    assert.match(cli.recentErrors(), /continues.*--cancel/)
    assert.ok((await assignment()).some((replicas) => replicas.length > 3))
    const tab = new Tab(await world().browser.newPage())
    await tab.page.setViewportSize({ width: 1280, height: 900 })
    await tab.page.goto(`${brokers.webUrlOf(4)}/#/brokers`)
    await tab.waitForText('A rebalance is running')
    await tab.waitUntil(`document.querySelectorAll('#balance tbody tr').length === 5`)
    await world().keepScreenshot(tab, 'rebalance')
    assert.deepEqual(
      [await tab.page.evaluate(LOW_CONTRAST), await tab.page.evaluate(NAMELESS), tab.problems],
      [[], [], []],
    )
    await tab.page.close()
  })

  it('takes the copies back when it is cancelled, and fails the command that follows it', async () => {
    const cli = await startExecuting()
    assert.match(await rebalance('--cancel'), /^Rebalance: cancelled/m)
    assert.equal((await cli.exit).code, 1)
    const sorted = (all: number[][]): number[][] => all.map((ids) => ids.toSorted((a, b) => a - b))
    assert.deepEqual(sorted(await assignment()), sorted(original))
  })

  it('spreads replicas and leaders under a producer, and keeps every record', async () => {
    await throttle(8e6)
    const cli = await startExecuting()
    while (cli.exited === undefined) await produce(20)
    assert.equal(cli.exited.code, 0, cli.recentErrors())
    const counts = (ids: number[]): number[] => [0, 1, 2, 3, 4].map((id) => ids.filter((each) => each === id).length)
    assert.deepEqual(counts((await assignment()).flat()), [6, 6, 6, 6, 6])
    assert.deepEqual(counts((await partitions()).map(({ leader }) => leader)), [2, 2, 2, 2, 2])
    const read = (await kcat(['-C', '-K:', '-e', '-q'])).trimEnd().split('\n')
    assert.equal(read.length, recordCount)
    assert.ok(read.sort((a, b) => parseInt(a) - parseInt(b)).every((record, index) => record === recordOf(index)))
  })

  it('then has nothing to copy', async () => {
    const { state, bytes } = JSON.parse(await rebalance('--execute', '--json')) as RebalanceProgress
    assert.deepEqual([state, bytes], ['Done', 0])
  })
})
