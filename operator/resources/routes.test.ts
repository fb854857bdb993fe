import assert from 'node:assert/strict'
import type { GatewayRef } from '../../crds/types/cluster.ts'
import { ROUTE_KINDS } from './routes.ts'

describe('the verdict on a TLSRoute', () => {
  const rejection = { type: 'Accepted', status: 'False' }
  const verdictOn = (written: Partial<GatewayRef>, reported: Partial<GatewayRef>, status = 'True'): unknown =>
    ROUTE_KINDS.TLSRoute.verdict({
      metadata: { namespace: 'kafka', generation: 1 },
      spec: { parentRefs: [{ name: 'edge', ...written }] },
      status: { parents: [{ parentRef: { name: 'edge', ...reported }, conditions: [{ type: 'Accepted', status }] }] },
    })

  it('counts a status that adds or omits the section or the port', () => {
    for (const field of [{ sectionName: 'kafka' }, { port: 443 }]) {
      assert.deepEqual([verdictOn({}, field), verdictOn(field, {})], ['accepted', 'accepted'])
      assert.deepEqual(verdictOn(field, {}, 'False'), rejection)
    }
  })

  it('ignores the status of another section, port or Gateway', () => {
    const written = { sectionName: 'kafka', port: 443 }
    for (const other of [{ sectionName: 'web' }, { port: 444 }, { name: 'other' }, { namespace: 'other' }])
      assert.equal(verdictOn(written, { ...written, ...other }), 'pending')
  })
})
