import assert from 'node:assert/strict'
import { silentLogger as logger } from '../../common/logger.ts'
import { SeededRandom } from '../../common/random.ts'
import { ManualTime } from '../../common/testing/manual-time.ts'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import { openLocalStore, type LocalStore } from '../../store/local/local-store.ts'
import { StoreError } from '../../store/resource-store.ts'
import { MemoryVerifierStore } from '../../store/testing/memory-verifier-store.ts'
import { credentialOfSaltedPassword } from '../../store/verifiers/scram-verifier.ts'
import { UserCache } from './user-cache.ts'

describe('UserCache', () => {
  const ref = { namespace: 'default', name: 'app' }
  let time: ManualTime
  let store: LocalStore
  let verifiers: MemoryVerifierStore
  let cache: UserCache
  let isDown: boolean

  const salt = (): string | undefined => cache.scramCredential('app', 'SCRAM-SHA-256')?.salt.toString()
  const setPassword = async (digit: string, principal = 'app'): Promise<void> => {
    const verifierId = digit.repeat(32)
    const credential = credentialOfSaltedPassword('SCRAM-SHA-256', Buffer.alloc(32), Buffer.from(digit), 4096)
    await verifiers.add(verifierId, { principal, credentials: { 'SCRAM-SHA-256': credential } })
    await store.patch('User', ref, [{ op: 'add', path: '/spec/password', value: { verifierId } }])
    await time.advance(100)
  }
  const start = () => Promise.all([cache.start(), time.advance(100)])

  beforeEach(async () => {
    time = new ManualTime()
    const dependencies = { clock: time, timers: time, logger, random: new SeededRandom(1) }
    store = await openLocalStore({ ...dependencies, disk: new MemoryDisk(), folder: '/m' })
    isDown = false
    verifiers = new MemoryVerifierStore()
    const read = verifiers.read.bind(verifiers)
    verifiers.read = () => (isDown ? Promise.reject(new StoreError('Unavailable', 'down')) : read())
    cache = new UserCache({ ...dependencies, store, verifiers })
    await store.create({ kind: 'User', metadata: ref, spec: {} })
    await setPassword('1')
  })
  afterEach(async () => {
    cache.close()
    await store.close()
  })

  it('starts only once the verifiers are read', async () => {
    isDown = true
    const saltAtStart = cache.start().then(salt)
    await time.advance(1000)
    isDown = false
    await time.advance(5000)
    assert.equal(await saltAtStart, '1')
  })

  it('keeps the previous password through an outage, but not that of a deleted User', async () => {
    await start()
    isDown = true
    await setPassword('2')
    assert.equal(salt(), '1')
    isDown = false
    await time.advance(5000)
    assert.equal(salt(), '2')
    isDown = true
    await store.delete('User', ref)
    await store.create({ kind: 'User', metadata: ref, spec: {} })
    await setPassword('3')
    assert.equal(salt(), undefined)
  })

  it("refuses another principal's verifier", async () => {
    await start()
    await setPassword('2', 'admin')
    assert.equal(salt(), undefined)
  })
})
