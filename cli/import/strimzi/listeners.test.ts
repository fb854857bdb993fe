import assert from 'node:assert/strict'
import type { ClusterSpec } from '../../../crds/types/cluster.ts'
import { clusterProblem } from '../../../operator/resources/cluster-problem.ts'
import { testCluster } from '../../../operator/resources/testing/test-cluster.ts'
import { parseManifests } from '../read-manifests.ts'
import { convertStrimzi } from './convert.ts'

const COMMON = { name: 'out', port: 9094, tls: {} }

function convert(type: string, configuration: string, tls = true): { listener: unknown; notes: string } {
  const listener = `{name: out, port: 9094, type: ${type}, tls: ${tls}, configuration: {${configuration}}}`
  const text = `{apiVersion: kafka.strimzi.io/v1, kind: Kafka, metadata: {name: k}, spec: {kafka: {replicas: 2, storage: {type: ephemeral}, listeners: [${listener}]}}}`
  const { manifests, notes } = convertStrimzi(parseManifests('f', Buffer.from(text)))
  const spec = manifests[0]?.['spec'] as unknown as ClusterSpec
  assert.equal(clusterProblem(testCluster(spec)), undefined)
  return { listener: spec.listeners?.[0], notes: notes.join('\n') }
}

describe("converting Strimzi's routed listeners", () => {
  it('keeps the hosts, class and annotations of an ingress listener, and numbers its brokers from 0', () => {
    const { listener, notes } = convert(
      'ingress',
      `class: nginx, bootstrap: {host: k.example.com, annotations: {a: b}}, brokers: [
        {broker: 3, host: a.example.com}, {broker: 4, host: b.example.com, advertisedHost: c.example.com, advertisedPort: 8443}]`,
    )
    assert.deepEqual(listener, {
      ...COMMON,
      type: 'Ingress',
      ingressClassName: 'nginx',
      bootstrap: { advertisedHost: 'k.example.com', annotations: { a: 'b' } },
      brokers: [
        { broker: 0, advertisedHost: 'a.example.com' },
        { broker: 1, advertisedHost: 'c.example.com', advertisedPort: 8443 },
      ],
    })
    assert.match(notes, /brokers\[1\].host: not converted/)
    assert.match(notes, /conflict with Strimzi's routes/)
  })

  it('keeps the templates and parents of a tlsroute listener', () => {
    const { listener } = convert(
      'tlsroute',
      "parentRefs: [{name: edge, port: 8443}], bootstrap: {host: k.example.com}, hostTemplate: 'k{nodeId}.example.com', advertisedPortTemplate: '8443'",
    )
    assert.deepEqual(listener, {
      ...COMMON,
      type: 'TLSRoute',
      parentRefs: [{ name: 'edge', port: 8443 }],
      bootstrap: { advertisedHost: 'k.example.com' },
      advertisedHost: 'k{ordinal}.example.com',
      advertisedPort: '8443',
    })
  })

  it('leaves the hosts of a route listener to OpenShift, and drops one without TLS', () => {
    assert.deepEqual(convert('route', '').listener, { ...COMMON, type: 'Route' })
    assert.throws(() => convert('route', '', false), /none can be converted.*needs tls: true/s)
  })

  it('keeps the advertised addresses of a cluster-ip listener, and reports a formula without an equivalent', () => {
    const withPorts = (formula: string): ReturnType<typeof convert> =>
      convert('cluster-ip', `advertisedHostTemplate: proxy.example.com, advertisedPortTemplate: '${formula}'`)
    const expected = { ...COMMON, type: 'ClusterIP', advertisedHost: 'proxy.example.com', advertisedPort: 9000 }
    assert.deepEqual(withPorts('9000 + {nodeId}').listener, expected)
    assert.match(withPorts('9000 + 2 * {nodeId}').notes, /advertisedPortTemplate: not converted/)
  })
})
