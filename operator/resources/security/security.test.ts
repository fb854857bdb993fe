import assert from 'node:assert/strict'
import type { Cluster, ClusterSpec, ExternalListener } from '../../../crds/types/cluster.ts'
import { clusterObjects } from '../cluster-objects.ts'
import { clusterProblem } from '../cluster-problem.ts'
import { hashOf } from '../hash.ts'
import { withInstallation } from '../installation.ts'
import { networkPolicy } from '../protection.ts'
import { testCluster } from '../testing/test-cluster.ts'
import { listenerSecurity } from './broker-settings.ts'
import { clientFiles } from './client-files.ts'

const PLAIN: ExternalListener = { name: 'A', type: 'Internal' }
const TLS: ExternalListener = { ...PLAIN, port: 9093, tls: {} }
const installed = (spec: Partial<ClusterSpec>): Cluster =>
  withInstallation(testCluster(spec), { namespace: 'system', userIds: 'fixed' })

const mapped = (principalMappingRules: string): ExternalListener => ({
  ...TLS,
  authentication: ['MTLS'],
  tls: { clientCaSecretName: 'a', principalMappingRules },
})

describe('security in the objects of a cluster', () => {
  it('leaves those of an unsecured cluster as they were released, but for the name of the node and access to newer kinds', () => {
    const cluster = installed({
      listeners: [{ name: 'OUT', type: 'NodePort' }],
      topicNamespaces: [{ namespace: 'shop', topicPrefix: 'shop.' }],
      networkPolicy: { kafkaPeers: [] },
    })
    const nodeName = { name: 'OTTLA_NODE_NAME', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }
    const text = JSON.stringify(clusterObjects(cluster, 'ottla:1', 3, [])).replace(`,${JSON.stringify(nodeName)}`, '')
    const mirrors = { apiGroups: ['ottla.dev'], resources: ['mirrors'], verbs: ['get', 'list', 'watch'] }
    const balance = { ...mirrors, resources: ['loadreports', 'clusterbalances'], verbs: ['get', 'create', 'patch'] }
    const released = text
      .replace(`,${JSON.stringify(balance)}`, '')
      .replace(`,${JSON.stringify(mirrors)}`, '')
      .replace(/(?<=pod-hash":")\w+/, '6d1cdb95edd0a2b5')
    assert.equal(hashOf(JSON.parse(released)), 'eb123137683bbdb7')
  })

  it("passes a listener's principal mapping rules to the brokers", () => {
    assert.equal(clusterProblem(testCluster({ security: {}, listeners: [mapped('RULE:a/b/')] })), undefined)
    assert.equal(listenerSecurity(mapped('RULE:a/b/')).tls?.principalMappingRules, 'RULE:a/b/')
  })

  it('admits only brokers and the operator to the replication port, and kafkaPeers to an Internal listener', () => {
    const sources = (port: number, spec: Partial<ClusterSpec>): unknown =>
      networkPolicy(installed({ security: {}, listeners: [TLS], ...spec }))
        .spec?.ingress?.find(({ ports }) => ports?.[0]?.port === port)
        ?.from?.map(({ podSelector }) => podSelector?.matchLabels?.['app.kubernetes.io/component'])
    const kafkaPeers = [{ podSelector: { matchLabels: { 'app.kubernetes.io/component': 'app' } } }]
    assert.deepEqual(sources(9091, {}), ['broker', 'operator'])
    assert.deepEqual(sources(9091, { networkPolicy: { kafkaPeers } }), ['broker', 'operator'])
    assert.deepEqual(sources(9093, { networkPolicy: { kafkaPeers } }), ['broker', 'app', 'operator'])
  })

  it('refuses contradictory settings', () => {
    const oidc = ['a:', 'a:b:'].map((principalPrefix, index) => ({
      issuer: `https://issuer-${index}.example`,
      audience: 'x',
      principalPrefix,
    }))
    const cases: readonly (readonly [Partial<ClusterSpec>, RegExp])[] = [
      [{ listeners: [TLS] }, /tls requires spec.security/],
      [{ listeners: [{ ...PLAIN, authentication: ['PLAIN'] }] }, /authentication requires tls/],
      [{ listeners: [{ ...PLAIN, advertisedHost: 'a' }] }, /remove advertisedHost/],
      [{ security: {}, listeners: [{ ...PLAIN, tls: {} }] }, /explicit port/],
      [{ security: {}, listeners: [{ ...TLS, port: 9091 }] }, /taken by the replication listener/],
      [{ security: {}, listeners: [{ ...TLS, authentication: ['MTLS', 'PLAIN'] }] }, /cannot be combined/],
      [{ security: {}, listeners: [{ ...TLS, tls: { clientCaSecretName: 'a' } }] }, /requires authentication/],
      [{ security: {}, listeners: [{ ...TLS, tls: { principalMappingRules: 'DEFAULT' } }] }, /requires tls.clientCa/],
      [{ security: {}, listeners: [mapped('RULE:a')] }, /principalMappingRules: expected DEFAULT or RULE/],
      [{ security: { plaintext: 'Disabled' }, listeners: [PLAIN] }, /has no tls/],
      [{ security: { plaintext: 'Disabled' } }, /no listener/],
      [{ security: { superUsers: ['User:shop/app'] } }, /cannot be a super user/],
      [{ security: { oidc } }, /principalPrefix/],
    ]
    for (const [spec, expected] of cases) assert.match(clusterProblem(testCluster(spec))?.message ?? '', expected)
    assert.equal(
      clusterProblem(testCluster({ listeners: [{ name: 'REPLICATION', type: 'NodePort', port: 9091 }] })),
      undefined,
    )
  })

  it('escapes a principal in client configs', () => {
    const listener = { bootstrapServers: 'a:1', authentication: ['PLAIN'], ca: '' } as const
    const files = clientFiles({ type: 'password', username: 'é"\\\nacks=0', password: 'p' }, [listener])
    assert.ok(files['client.properties']?.endsWith(String.raw`username="\u00e9\\"\\\\\\nacks=0" password="p";` + '\n'))
    assert.doesNotMatch(files['librdkafka.properties'] ?? '', /acks/)
  })

  it('name the oldest Java client that rereads a token', () => {
    const listener = { bootstrapServers: 'kafka:9093', authentication: ['OAUTHBEARER'], ca: '' } as const
    const properties = clientFiles({ type: 'token' }, [listener])['client.properties']
    assert.match(properties ?? '', /^# Requires kafka-clients 4\.1 .*\n# .*password.*\nbootstrap\.servers=/)
  })
})
