import assert from 'node:assert/strict'
import type { ClusterSpec, ExternalListener } from '../../crds/types/cluster.ts'
import { topicNamespaceAccess } from './access.ts'
import { withInstallation } from './installation.ts'
import { selectorLabels } from './names.ts'
import { podTemplate } from './pod-template.ts'
import { disruptionBudget, networkPolicy } from './protection.ts'
import { services } from './services.ts'
import { testCluster } from './testing/test-cluster.ts'

const HOSTNAME = 'kubernetes.io/hostname'
const podOf = (spec: Partial<ClusterSpec>, image = 'ottla:1') => podTemplate(testCluster(spec), image).spec
const installed = (spec: Partial<ClusterSpec>) =>
  withInstallation(testCluster(spec), { namespace: 'system', userIds: 'platform' })

describe('the objects of a cluster on different platforms', () => {
  it('never pull the unpublished image, and leave other images to Kubernetes', () => {
    for (const image of ['docker.io/ottla/ottla:0.1.0', 'ottla/ottla', 'index.docker.io/ottla/ottla@sha256:0']) {
      assert.equal(podOf({}, image).containers[0]?.imagePullPolicy, 'Never', image)
    }
    for (const image of ['registry.example/ottla/ottla:1', 'docker.io/acme/ottla:1']) {
      assert.equal(podOf({}, image).containers[0]?.imagePullPolicy, undefined, image)
      const template = { spec: { containers: [{ name: 'broker', image }] } }
      assert.equal(podOf({ template }, 'ottla/ottla').containers[0]?.imagePullPolicy, undefined, image)
    }
  })

  it('spread over nodes independently of the rack label, which may be the hostname', () => {
    for (const topologyKey of ['example.com/rack', HOSTNAME]) {
      const { topologySpreadConstraints, affinity } = podOf({ rack: { topologyKey } })
      assert.deepEqual(
        topologySpreadConstraints?.map((each) => each.topologyKey),
        [topologyKey],
      )
      const [term] = affinity?.podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []
      assert.equal(term?.podAffinityTerm.topologyKey, HOSTNAME)
    }
  })

  it('leave to the platform the ids that the template does not set', () => {
    const idsOf = (spec: Partial<ClusterSpec>): unknown[] => {
      const context = podTemplate(installed(spec), 'ottla:1').spec.securityContext
      return [context?.runAsNonRoot, context?.runAsUser, context?.runAsGroup, context?.fsGroup]
    }
    assert.deepEqual(idsOf({}), [true, undefined, undefined, undefined])
    assert.deepEqual(idsOf({ template: { spec: { securityContext: { fsGroup: 7 } } } }), [
      true,
      undefined,
      undefined,
      7,
    ])
  })

  it("reach the API server at the installation's address, if it has one", () => {
    const apiServer = { host: 'api.example', port: 6443 }
    const cluster = withInstallation(testCluster(), { namespace: 'system', userIds: 'fixed', apiServer })
    assert.partialDeepStrictEqual(podTemplate(cluster, 'ottla:1').spec.containers[0]?.env, [
      { name: 'KUBERNETES_SERVICE_HOST', value: 'api.example' },
      { name: 'KUBERNETES_SERVICE_PORT', value: '6443' },
    ])
    assert.doesNotMatch(JSON.stringify(podTemplate(installed({}), 'ottla:1')), /KUBERNETES_SERVICE/)
  })

  it('admit the listed peers of each port, with brokers and the operator on the Kafka port', () => {
    const peersByPort = (spec: Partial<ClusterSpec>) =>
      new Map(networkPolicy(installed(spec)).spec?.ingress?.map(({ ports, from }) => [ports?.[0]?.port, from]))
    assert.deepEqual(
      [...peersByPort({})],
      [
        [9092, undefined],
        [8080, undefined],
      ],
    )
    const app = { podSelector: { matchLabels: { app: 'shop' } } }
    const office = { ipBlock: { cidr: '192.0.2.0/24' } }
    const brokers = { podSelector: { matchLabels: selectorLabels(testCluster()) } }
    const operator = { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'system' } } }
    const peers = peersByPort({
      networkPolicy: { kafkaPeers: [app], httpPeers: [] },
      listeners: [
        { name: 'A', type: 'NodePort', networkPolicyPeers: [office] },
        { name: 'B', type: 'NodePort', networkPolicyPeers: [] },
      ],
    })
    assert.partialDeepStrictEqual(peers.get(9092), [brokers, app, operator])
    assert.deepEqual([...peers].slice(1), [
      [8080, [brokers]],
      [9094, [brokers, office]],
      [9095, [brokers]],
    ])
  })

  it('hold unready brokers to the disruption budget, except a single one', () => {
    const policies = [3, 1].map((brokers) => disruptionBudget(testCluster(), brokers).spec?.unhealthyPodEvictionPolicy)
    assert.deepEqual(policies, ['IfHealthyBudget', 'AlwaysAllow'])
  })

  it("give each of a listener's Services its own annotations and node port", () => {
    const shared = {
      loadBalancerClass: 'example.com/lb',
      loadBalancerSourceRanges: ['192.0.2.0/24'],
      externalTrafficPolicy: 'Local',
    } as const
    const listener: ExternalListener = {
      name: 'A',
      type: 'LoadBalancer',
      ...shared,
      annotations: { dns: 'any', tier: 'x' },
      bootstrap: { annotations: { dns: 'kafka' }, nodePort: 30_000 },
      brokers: [{ broker: 1, annotations: { dns: 'kafka-1' }, nodePort: 30_002 }],
    }
    const external = services(testCluster({ listeners: [listener] }), 2).slice(-3)
    for (const { spec } of external) assert.partialDeepStrictEqual(spec, shared)
    assert.deepEqual(
      external.map(({ metadata, spec }) => [metadata.name, metadata.annotations, spec?.ports?.[0]?.nodePort]),
      [
        ['ottla-a', { dns: 'kafka', tier: 'x' }, 30_000],
        ['ottla-0-a', { dns: 'any', tier: 'x' }, undefined],
        ['ottla-1-a', { dns: 'kafka-1', tier: 'x' }, 30_002],
      ],
    )
  })

  it('are protected from Argo CD where they can be without an owner', () => {
    const cluster = testCluster({ topicNamespaces: [{ namespace: 'shop', topicPrefix: 'shop.' }] })
    for (const { metadata } of [...topicNamespaceAccess(cluster), podTemplate(cluster, 'ottla:1')]) {
      assert.equal(metadata.annotations?.['argocd.argoproj.io/sync-options'], 'Prune=false,Delete=false')
    }
  })
})
