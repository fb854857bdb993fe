import assert from 'node:assert/strict'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import { StoreError } from '../../../store/resource-store.ts'
import type { BalanceStore } from '../balance-requests.ts'
import type { ApiSources } from '../web-sources.ts'
import { BalanceApi } from './balance.ts'

const BALANCE = {
  metadata: {},
  spec: { cancel: true },
  status: {
    conditions: [{ type: 'Balanced', message: 'secret-0 is too large.' }],
    preview: { moves: [{ partition: 'open-0' }, { partition: 'secret-0' }], obstacles: ['secret-0 is pinned.'] },
    rebalance: { id: 'a', message: 'secret-0 has no leader.' },
  },
}
const LOCAL = { isLocalOnly: true } as ApiSources

describe('/api/v1/balance', () => {
  let time: ManualTime
  let api: BalanceApi
  let readCount: number
  let isDown: boolean

  beforeEach(() => {
    time = new ManualTime()
    readCount = 0
    isDown = false
    const get = () => {
      readCount++
      return isDown ? Promise.reject(new StoreError('Unavailable', 'down')) : Promise.resolve(BALANCE)
    }
    api = new BalanceApi({ get, patch: () => Promise.resolve(BALANCE) } as unknown as BalanceStore, time)
  })

  it('shares one read among all clients, also a failed one', async () => {
    await Promise.all([api.read(LOCAL), api.read(LOCAL)])
    await api.read(LOCAL)
    assert.equal(readCount, 1)
    isDown = true
    await time.advance(2000)
    for (let i = 0; i < 3; i++) await assert.rejects(api.read(LOCAL), { status: 503 })
    assert.equal(readCount, 2)
  })

  it('names no topic that the user may not describe, even a deleted one', async () => {
    const shown = async (topics: string[], visible: string[]): Promise<string> => {
      const access = { allows: () => true, sees: (...[, , name = '']: string[]) => visible.includes(name) }
      const broker = { metadata: { topicNames: () => topics } }
      return JSON.stringify(await api.read({ access, broker } as unknown as ApiSources))
    }
    for (const text of [await shown(['open', 'secret'], ['*', 'open']), await shown(['open'], ['open'])]) {
      assert.match(text, /open-0/)
      assert.doesNotMatch(text, /secret/)
    }
    assert.match(await shown(['secret'], ['*', 'secret']), /secret-0 is pinned/)
  })

  it('is read-only in a pod without security, and needs the ACL in every authorization mode', async () => {
    const pod = { isLocalOnly: false } as ApiSources
    const notEnforced = { control: {}, access: { allows: () => true, isGranted: () => false } } as unknown as ApiSources
    for (const action of ['preview', 'execute', 'cancel'] as const) {
      await assert.rejects(api.request(pod, action, {}), { code: 'READ_ONLY' })
      await assert.rejects(api.request(notEnforced, action, {}), { code: 'FORBIDDEN' })
    }
    assert.equal(readCount, 0)
    const container = { ...pod, control: {} } as ApiSources
    assert.deepEqual((await api.request(container, 'cancel', undefined)).requests, { cancel: true })
  })

  it('refuses a bad body, and a rebalance that a pending cancellation would end', async () => {
    for (const body of [{ id: '' }, { id: 'a'.repeat(65) }, { id: 1 }, { withdraw: true }, { dryRun: true }])
      await assert.rejects(api.request(LOCAL, 'execute', body), { status: 400 })
    await assert.rejects(api.request(LOCAL, 'execute', {}), { status: 409 })
  })
})
