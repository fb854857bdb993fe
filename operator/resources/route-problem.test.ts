import assert from 'node:assert/strict'
import type { ExternalListener } from '../../crds/types/cluster.ts'
import { clusterProblem } from './cluster-problem.ts'
import { testCluster } from './testing/test-cluster.ts'

const BARE: ExternalListener = { name: 'A', type: 'Ingress', port: 9094, tls: {} }
const INGRESS = { ...BARE, advertisedHost: 'k{ordinal}.example.com', bootstrap: { advertisedHost: 'k.example.com' } }
const GATEWAY: ExternalListener = { ...INGRESS, type: 'TLSRoute', parentRefs: [{ name: 'edge', port: 443 }] }
const SECOND = { ...GATEWAY, name: 'B', port: 9095 }

function problemOf(...listeners: ExternalListener[]): string {
  const problem = clusterProblem(testCluster({ brokers: 3, security: {}, listeners }))
  return problem === undefined ? '' : `${problem.reason}: ${problem.message}`
}

describe('the validation of routed listeners', () => {
  it('accepts each type, and one host on two ports of a Gateway', () => {
    for (const listener of [INGRESS, GATEWAY, { ...BARE, type: 'Route' } as const])
      assert.equal(problemOf(listener), '')
    assert.equal(problemOf(GATEWAY, { ...SECOND, advertisedPort: 444, parentRefs: [{ name: 'edge', port: 444 }] }), '')
  })

  const cases: readonly (readonly [RegExp, ...ExternalListener[]])[] = [
    [/InvalidListener.*Route requires tls/, { name: 'A', type: 'Route' }],
    [/requires parentRefs/, { ...INGRESS, type: 'TLSRoute' }],
    [/Ingress does not use parentRefs/, { ...GATEWAY, type: 'Ingress' }],
    [/ClusterIP does not use nodePort/, { ...BARE, type: 'ClusterIP', bootstrap: { nodePort: 30_000 } }],
    [/bootstrap route has no host/, BARE],
    [/broker 0 has no host/, { ...BARE, bootstrap: INGRESS.bootstrap }],
    [/10.0.0.0 of broker 0 must be/, { ...INGRESS, advertisedHost: '10.0.0.{ordinal}' }],
    [/\{node\}.example.com of broker 0 must be/, { ...INGRESS, advertisedHost: '{node}.example.com' }],
    [/ListenerConflict.*broker 1 has the same host as broker 0/, { ...INGRESS, advertisedHost: 'b.example.com' }],
    [/as the bootstrap route/, { ...INGRESS, brokers: [{ broker: 2, advertisedHost: 'k.example.com' }] }],
    [/B: .* same host as .* listener A/, INGRESS, SECOND],
    [/B: .* of listener A: k.example.com/, GATEWAY, { ...SECOND, advertisedPort: 444 }],
    [/InvalidPort/, { ...INGRESS, advertisedPort: 0 }],
  ]
  for (const [expected, ...listeners] of cases) {
    it(`reports ${expected.source}`, () => assert.match(problemOf(...listeners), expected))
  }
})
