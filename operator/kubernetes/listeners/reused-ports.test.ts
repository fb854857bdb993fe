import assert from 'node:assert/strict'
import type { ExternalListener } from '../../../crds/types/cluster.ts'
import { POD, SERVICE } from '../api.ts'
import { ref, SecureWorld } from '../testing/secure-world.ts'

const OPEN: ExternalListener = { name: 'IN', type: 'Internal', port: 9094, tls: {} }
const LOGIN: ExternalListener = {
  name: 'OUT',
  type: 'LoadBalancer',
  port: 9095,
  tls: {},
  authentication: ['SCRAM-SHA-512'],
}
const SERVICES = ['ottla-out', 'ottla-0-out', 'ottla-1-out']

describe('the Services of a listener with a login, while brokers await their restart', () => {
  let world: SecureWorld
  const change = async (before: ExternalListener[], after: ExternalListener[]): Promise<void> => {
    world = new SecureWorld({ brokers: 2, security: {}, listeners: before })
    await world.rounds(3)
    world.api.mayEvict = () => false
    await world.change({ listeners: after })
    await world.rounds(3)
  }
  const guarded = async (): Promise<string[]> => {
    const services = await Promise.all(SERVICES.map((name) => world.api.get(SERVICE, ref(name))))
    return SERVICES.filter(
      (_, index) => 'ottla.dev/awaits-restart' in (services[index]?.spec.selector ?? assert.fail()),
    )
  }
  afterEach(() => world.store.close())

  for (const [edit, before] of [
    ['replaces', [OPEN]],
    ['moves to the port of', [OPEN, LOGIN]],
  ] as const) {
    it(`select only restarted brokers if it ${edit} a listener without one`, async () => {
      await change([...before], [{ ...LOGIN, port: 9094 }])
      assert.deepEqual(await guarded(), SERVICES)
      await world.api.delete(POD, ref('ottla-1'))
      await world.rounds(2)
      assert.deepEqual(await guarded(), ['ottla-out', 'ottla-0-out'])
      world.api.mayEvict = () => true
      await world.rounds(4)
      assert.deepEqual(await guarded(), [])
    })
  }

  it('go on selecting them if the listener keeps its port', async () => {
    await change([LOGIN], [LOGIN, OPEN])
    assert.deepEqual(await guarded(), [])
  })

  it('select them at once if the port is new', async () => {
    await change([OPEN], [OPEN, LOGIN])
    assert.deepEqual(await guarded(), [])
  })
})
