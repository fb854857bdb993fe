import assert from 'node:assert/strict'
import type { ClusterSpec } from '../../../crds/types/cluster.ts'
import { clusterProblem } from '../../../operator/resources/cluster-problem.ts'
import { testCluster } from '../../../operator/resources/testing/test-cluster.ts'
import { parseManifests } from '../read-manifests.ts'
import { convertStrimzi } from './convert.ts'

function convert(fields: string): ClusterSpec {
  const text = `{apiVersion: kafka.strimzi.io/v1, kind: Kafka, metadata: {name: k}, spec: {kafka: {replicas: 1, storage: {type: ephemeral}, ${fields}}}}`
  const spec = convertStrimzi(parseManifests('f', Buffer.from(text))).manifests[0]?.['spec'] as unknown as ClusterSpec
  assert.equal(clusterProblem(testCluster(spec)), undefined)
  return spec
}

describe("converting Strimzi's security settings", () => {
  it('keeps a cluster without plain listeners closed', () => {
    const { security, listeners } = convert(`authorization: {type: simple, superUsers: [CN=admin]}, listeners: [
      {name: a, port: 9092, type: internal, tls: true, authentication: {type: scram-sha-512}},
      {name: b, port: 9094, type: nodeport, tls: true, authentication: {type: tls}, configuration: {brokerCertChainAndKey: {secretName: s}}},
      {name: c, port: 9095, type: nodeport, tls: true, authentication: {type: oauth}}]`)
    assert.deepEqual(security, { plaintext: 'Disabled', authorization: 'Enforce', superUsers: ['User:CN=admin'] })
    assert.deepEqual(listeners, [
      { name: 'a', type: 'Internal', port: 19_092, tls: {}, authentication: ['SCRAM-SHA-512'] },
      { name: 'b', type: 'NodePort', port: 9094, tls: { secretName: 's' }, authentication: ['MTLS'] },
    ])
  })

  it('keeps SCRAM without TLS', () => {
    const { security, listeners } = convert(
      'listeners: [{name: a, port: 9092, type: internal, authentication: {type: scram-sha-512}}]',
    )
    assert.deepEqual(
      [security, listeners],
      [
        { plaintext: 'Disabled' },
        [{ name: 'a', type: 'Internal', port: 19_092, authentication: ['SCRAM-SHA-512'], allowSaslWithoutTls: true }],
      ],
    )
  })

  it("opens Ottla's other ports only to the peers of the plain listener", () => {
    const peers = [{ podSelector: { matchLabels: { app: 'a' } } }]
    for (const type of ['internal', 'nodeport']) {
      const { networkPolicy, listeners } = convert(`listeners: [{name: a, port: 9093, type: internal, tls: true},
        {name: b, port: 9094, type: ${type}, networkPolicyPeers: ${JSON.stringify(peers)}}]`)
      assert.deepEqual(
        [networkPolicy, listeners?.[0]?.networkPolicyPeers],
        [{ kafkaPeers: peers, httpPeers: peers }, [{ namespaceSelector: {} }]],
      )
    }
  })

  it('enforces ACLs in place of an unknown authorizer', () => {
    const { security } = convert('authorization: {type: opa}, listeners: [{name: a, port: 9092, type: internal}]')
    assert.deepEqual(security, { plaintext: 'Enabled', authorization: 'Enforce' })
  })
})
