/** What the chart does for different registries, platforms and deployment tools. */
import assert from 'node:assert/strict'
import {
  helm4Upgrade,
  manifests as render,
  manifestsFor,
  notes,
  templateArgs,
  type Manifest,
  type PodSpec,
} from './render.ts'

const podsOf = (manifests: readonly Manifest[]): PodSpec[] =>
  manifests.flatMap(({ spec }) => spec?.template?.spec ?? [])

async function renderOne(kind: string, ...values: readonly string[]): Promise<Manifest> {
  const manifest = (await render(...values)).find((each) => each.kind === kind)
  assert.ok(manifest, kind)
  return manifest
}

describe('the chart on different platforms', () => {
  for (const [policy, ...values] of [
    ['Never'],
    ['Never', 'image.pullPolicy="Always"', 'image.tag="latest"'],
    ['Never', 'image.repository="ottla/ottla"'],
    ['IfNotPresent', 'image.repository="registry.example/ottla/ottla"'],
    ['Always', 'image.repository="docker.io/acme/ottla"', 'image.pullPolicy="Always"'],
  ] as const) {
    it(`uses the pull policy ${policy} with [${values.join(' ')}]`, async () => {
      const policies = podsOf(await render(...values)).map(({ containers }) => containers[0]?.imagePullPolicy)
      assert.deepEqual(policies, [policy, policy, policy])
    })
  }

  it('warns of the unpublished image and of wide defaults, until they are changed', async () => {
    const text = await notes('cluster.listeners=[{"name":"A","type":"NodePort"}]')
    assert.match(text, /kind load docker-image docker.io\/ottla\/ottla:\d/)
    assert.match(text, /'watchNamespaces=\{kafka\}'/)
    assert.match(text, /kafkaPeers, .*httpPeers, cluster.listeners\[0\].networkPolicyPeers/)
    assert.match(text, /can read all records/)
    const confined = [
      'cluster.config={"ottla.web.records.enable":"false"}',
      'image.repository="registry.example/ottla"',
      'watchNamespaces=["kafka"]',
    ]
    for (const policy of ['{"kafkaPeers":[{"podSelector":{}}],"httpPeers":[]}', '{"enabled":false}']) {
      assert.doesNotMatch(await notes(...confined, `cluster.networkPolicy=${policy}`), /WARNING(?!: ACLs)|NOTE/)
    }
  })

  it('renders the same without the values that --reuse-values of an older release lacks', async () => {
    const added = [
      'userIds',
      'apiServer',
      'aggregatedRoles',
      'operator.podSecurityContext',
      'apiPriority.clusters',
      'apiPriority.strict',
    ]
    assert.deepEqual(await render(...added.map((path) => `${path}=null`)), await render())
  })

  it('leaves the number of brokers to kubectl scale unless it is set', async () => {
    assert.ok(!('brokers' in ((await renderOne('Cluster')).spec ?? {})))
    assert.partialDeepStrictEqual(await renderOne('Cluster', 'cluster.brokers=5'), { spec: { brokers: 5 } })
  })

  it('leaves user ids to OpenShift, unless told otherwise', async () => {
    const onOpenShift = async (...values: readonly string[]): Promise<PodSpec[]> =>
      podsOf(await manifestsFor([...templateArgs(values), '--api-versions', 'security.openshift.io/v1']))
    const pods = await onOpenShift()
    const restricted = { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } }
    assert.deepEqual(
      pods.map(({ securityContext }) => securityContext),
      [restricted, restricted, restricted],
    )
    assert.partialDeepStrictEqual(pods[0]?.containers[0]?.env, [{ name: 'OTTLA_USER_IDS', value: 'platform' }])
    const [fixed] = await onOpenShift('userIds="fixed"', 'operator.podSecurityContext.runAsGroup=0')
    assert.deepEqual(fixed?.securityContext, { ...restricted, runAsUser: 65_532, runAsGroup: 0 })
  })

  it("spreads operators over nodes without zone labels, beside the user's affinity", async () => {
    const nodeAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1 }] }
    const [pod] = podsOf(await render(`operator.affinity=${JSON.stringify({ nodeAffinity })}`))
    const terms = [{ podAffinityTerm: { topologyKey: 'kubernetes.io/hostname' } }]
    const podAntiAffinity = { preferredDuringSchedulingIgnoredDuringExecution: terms }
    assert.partialDeepStrictEqual(pod, { affinity: { nodeAffinity, podAntiAffinity } })
  })

  it('keeps Argo CD from pruning the namespace of the data', async () => {
    const { metadata } = await renderOne('Namespace')
    assert.equal(metadata.annotations?.['argocd.argoproj.io/sync-options'], 'Prune=false,Delete=false')
  })

  it('gives each hook job an account that belongs to its hook alone', async () => {
    const rendered = await render()
    for (const hook of ['pre-upgrade', 'pre-delete']) {
      const own = rendered.filter(({ metadata }) => metadata.annotations?.['helm.sh/hook'] === hook)
      const find = (kind: string): Manifest => own.find((each) => each.kind === kind) ?? assert.fail(`${hook}: ${kind}`)
      const { name } = find('ServiceAccount').metadata
      assert.partialDeepStrictEqual(podsOf(own), [{ serviceAccountName: name }])
      const roleRef = { name: find('ClusterRole').metadata.name }
      assert.partialDeepStrictEqual(find('ClusterRoleBinding'), { roleRef, subjects: [{ name }] })
    }
  })

  it('guards Topics before the CRDs are replaced, unless admission policies are off', async () => {
    const isGuard = ({ metadata }: Manifest): boolean => metadata.name.includes('-topic-guard')
    const weightOf = (manifest?: Manifest): number => Number(manifest?.metadata.annotations?.['helm.sh/hook-weight'])
    const rendered = await render()
    const job = rendered.find(({ metadata }) => metadata.name === 'ottla-hook-pre-upgrade')
    assert.deepEqual(
      rendered.filter(isGuard).map((each) => weightOf(each) < weightOf(job)),
      [true, true, true],
    )
    assert.deepEqual((await render('metadataGuard.enabled=false')).filter(isGuard), [])
  })

  it("passes the pull secrets on to the operator's brokers", async () => {
    const deployment = await renderOne('Deployment', 'imagePullSecrets=[{"name":"a"},{"name":"b"}]')
    assert.ok(JSON.stringify(deployment).includes('{"name":"OTTLA_PULL_SECRETS","value":"a,b,"}'))
  })

  it("gives the operator and its brokers the control plane's own address", async () => {
    for (const [value, host] of [
      ['api.example:6443', 'api.example'],
      ['[2001:db8::1]:6443', '2001:db8::1'],
    ]) {
      const [pod] = podsOf(await render(`apiServer="${value}"`))
      assert.partialDeepStrictEqual(pod?.containers[0]?.env, [
        { name: 'OTTLA_BROKER_API_SERVER', value },
        { name: 'KUBERNETES_SERVICE_HOST', value: host },
        { name: 'KUBERNETES_SERVICE_PORT', value: '6443' },
      ])
    }
    await assert.rejects(render('apiServer="https://api.example"'), /apiServer/)
  })

  it('gives API priority to all-namespace requests and to the Leases of listed Clusters', async () => {
    const rendered = await render('apiPriority.clusters=[{"name":"pay","namespace":"shop"}]')
    const [general, leases] = rendered.filter(({ kind }) => kind === 'FlowSchema')
    const ofAnyAccount = { resourceRules: [{ resources: ['*'] }] }
    const subjects = [{ serviceAccount: { name: 'pay-broker', namespace: 'shop' } }]
    const ruleFor = (resource: string): object => ({
      subjects,
      resourceRules: [{ resources: [resource], clusterScope: true }],
    })
    assert.partialDeepStrictEqual(general?.spec, { rules: [ofAnyAccount, ruleFor('*')] })
    assert.partialDeepStrictEqual(leases?.spec, { rules: [ruleFor('leases')] })
    assert.doesNotMatch(JSON.stringify(general), /leases/)
  })

  it('can leave the built-in roles alone', async () => {
    assert.match(JSON.stringify(await render()), /aggregate-to-edit/)
    assert.doesNotMatch(JSON.stringify(await render('aggregatedRoles.enabled=false')), /aggregate-to/)
  })

  it('links alerts to their runbooks', async () => {
    const { spec } = await renderOne(
      'PrometheusRule',
      'monitoring.alerts={"enabled":true,"runbookUrl":"https://docs.example/m"}',
    )
    const annotations = { runbook_url: 'https://docs.example/m#ottlaunderminisr' }
    assert.partialDeepStrictEqual(spec, { groups: [{ rules: [{ alert: 'OttlaUnderMinIsr', annotations }] }] })
  })

  it('warns that topic grants are not strict', async () => {
    const grants = 'cluster.topicNamespaces=[{"namespace":"shop","topicPrefix":"shop."}]'
    assert.match(await notes(grants), /under the prefixes/)
    assert.doesNotMatch(
      await notes(grants, 'cluster.config={"ottla.topic.grants.strict":"true"}'),
      /under the prefixes/,
    )
  })

  it('can limit the API priority of unlisted accounts to failover', async () => {
    const { spec } = await renderOne('FlowSchema', 'apiPriority.strict=true')
    assert.partialDeepStrictEqual(spec, { rules: [{ resourceRules: [{ resources: ['partitionslices', 'brokers'] }] }] })
  })

  it('applies a changed broker count to a scaled Cluster that has no recorded value', async () => {
    const managedFields = [
      { manager: 'helm', operation: 'Apply' },
      { manager: 'kubectl', operation: 'Update', fieldsV1: { 'f:spec': { 'f:brokers': {} } } },
    ]
    const specWith = async (brokers: number): Promise<unknown> => {
      const rendered = await helm4Upgrade(
        { metadata: { managedFields }, spec: { brokers: 4 } },
        `cluster.brokers=${brokers}`,
      )
      return rendered.find(({ kind }) => kind === 'Cluster')?.spec
    }
    assert.deepEqual(await specWith(3), { storage: { size: '10Gi' } })
    assert.deepEqual(await specWith(5), { storage: { size: '10Gi' }, brokers: 5 })
  })
})
