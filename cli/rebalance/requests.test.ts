import assert from 'node:assert/strict'
import { balanceView } from '../../broker/web/api/balance-view.ts'
import { readBalance, writeRequest } from '../../broker/web/balance-requests.ts'
import { silentLogger } from '../../common/logger.ts'
import { SeededRandom } from '../../common/random.ts'
import { ManualTime } from '../../common/testing/manual-time.ts'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import {
  clusterBalanceRef,
  type ClusterBalanceStatus,
  type RebalanceProgress,
} from '../../crds/types/cluster-balance.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { openLocalStore, type LocalStore } from '../../store/local/local-store.ts'
import { CommandFailure } from '../shared/errors.ts'
import { cancel, execute, preview, type RebalanceContext } from './requests.ts'

const REF = clusterBalanceRef(LOCAL_NAMESPACE)
const LOAD = { brokers: [], skew: { disk: 1, bytesIn: 1, bytesOut: 1 } }
const PLAN = { moveCount: 0, bytes: 0, moves: [], before: LOAD, after: LOAD, obstacles: [] }

describe('the requests of ottla rebalance', () => {
  let time: ManualTime
  let store: LocalStore
  let lines: string[]
  let fault: 'down' | 'lost reply' | undefined
  let ctrlC: AbortController
  let context: RebalanceContext

  beforeEach(async () => {
    time = new ManualTime()
    const random = new SeededRandom(1)
    store = await openLocalStore({ disk: new MemoryDisk(), folder: '/m', clock: time, random, logger: silentLogger })
    lines = []
    fault = undefined
    ctrlC = new AbortController()
    context = {
      ...{ clock: time, timers: time, timeoutMs: 20_000, signal: ctrlC.signal, command: 'ottla rebalance' },
      print: (line) => void lines.push(line),
      target: {
        async read() {
          if (fault === 'down') throw new CommandFailure(fault)
          return balanceView(await readBalance(store))
        },
        async write(request) {
          if (fault === 'down') throw new CommandFailure(fault)
          const view = balanceView(await writeRequest(store, request))
          if (fault === 'lost reply' && !request.withdraw) throw new CommandFailure(fault)
          return view
        },
      },
    }
  })
  afterEach(() => store.close())

  async function requests() {
    await time.advance(0)
    return (await readBalance(store))?.spec
  }

  /** As the operator. */
  async function answer(value: ClusterBalanceStatus, isFinal: boolean): Promise<void> {
    await store.patch('ClusterBalance', REF, [{ op: 'add', path: '/status', value }], { subresource: 'status' })
    if (isFinal) await store.patch('ClusterBalance', REF, [{ op: 'add', path: '/spec', value: {} }])
    await time.advance(1000)
  }

  async function progress(state: RebalanceProgress['state'], more: Partial<RebalanceProgress> = {}): Promise<void> {
    const id = (await requests())?.execute ?? ''
    const rebalance = { id, state, moveCount: 2, bytes: 2048, doneCount: 0, doneBytes: 0, ...more }
    await answer({ rebalance }, state === 'Done' || state === 'Cancelled')
  }

  const fails = (run: Promise<unknown>, message: RegExp) =>
    Promise.all([assert.rejects(run, message), time.advance(20_000)])

  it('give two users at once the same preview', async () => {
    const both = Promise.all([preview(context), preview(context)])
    const plan = { ...PLAN, id: (await requests())?.preview ?? '' }
    await answer({ preview: plan }, true)
    assert.deepEqual(await both, [plan, plan])
  })

  it("take another user's later preview, but no earlier one", async () => {
    const run = preview(context)
    await requests()
    await answer({ preview: { ...PLAN, id: 'later' } }, true)
    await time.advance(5000)
    assert.equal((await run).id, 'later')
    await fails(preview(context), /did not answer/)
  })

  it('follow a rebalance through a long wait and a short outage', async () => {
    const run = execute(context)
    await progress('Waiting', { message: 'Broker 1 is down.' })
    await time.advance(30_000)
    fault = 'down'
    await time.advance(15_000)
    fault = undefined
    await progress('Running', { doneCount: 1, doneBytes: 1536 })
    await progress('Done')
    assert.equal((await run).state, 'Done')
    assert.deepEqual(lines, [
      'Rebalance: waiting (Broker 1 is down.), 0 of 2 moves, 0 B of 2 KiB',
      'The status cannot be read: down',
      'Rebalance: running, 1 of 2 moves, 1.5 KiB of 2 KiB',
    ])
  })

  it('attach to a running rebalance, and tell everyone of its cancellation', async () => {
    const first = execute(context)
    await progress('Running')
    const second = execute(context)
    await requests()
    const third = cancel(context)
    await progress('Cancelled')
    assert.equal((await first).state, 'Cancelled')
    assert.deepEqual([await second, await third], [await first, await first])
    const again = cancel(context)
    await requests()
    await answer({ rebalance: await first }, true)
    assert.equal(await again, null)
  })

  for (const request of [preview, execute, cancel]) {
    it(`leave no ${request.name} behind without an operator, after a lost reply, or after Ctrl-C`, async () => {
      await fails(request(context), /did not answer within 20 s.*no longer pending/)
      assert.deepEqual(await requests(), {})
      fault = 'lost reply'
      await fails(request(context), /lost reply/)
      assert.deepEqual(await requests(), {})
      fault = undefined
      const run = request(context)
      assert.deepEqual(Object.keys((await requests()) ?? {}), [request.name])
      ctrlC.abort()
      await fails(run, /interrupted/)
      assert.deepEqual(await requests(), {})
    })
  }

  it("keep another user's unanswered request, which a cancellation removes without an operator", async () => {
    await writeRequest(store, { action: 'execute', id: 'other' })
    await fails(execute(context), /still requested.*--cancel/)
    assert.deepEqual(await requests(), { execute: 'other' })
    await fails(cancel(context), /did not answer/)
    assert.deepEqual(await requests(), {})
  })

  it('warn of a request that cannot be withdrawn', async () => {
    const run = execute(context)
    await requests()
    fault = 'down'
    await fails(run, /may still be pending.*--cancel/)
  })

  it('leave an accepted rebalance running after Ctrl-C', async () => {
    const run = execute(context)
    await progress('Running')
    ctrlC.abort()
    await fails(run, /continues.*'ottla rebalance --cancel'/)
    const id = (await requests())?.execute ?? ''
    await writeRequest(store, { action: 'execute', id, withdraw: true })
    assert.deepEqual(await requests(), { execute: id })
  })

  it('end after a long outage, and after a restart that lost the status', async () => {
    const first = execute(context)
    await progress('Running')
    fault = 'down'
    await fails(first, /no status for 20 s/)
    fault = undefined
    const second = execute(context)
    await requests()
    await store.delete('ClusterBalance', REF)
    await fails(second, /its status is gone/)
  })
})
