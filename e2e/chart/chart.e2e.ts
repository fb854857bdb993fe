/** The chart as helm renders it: all of it for the values as they come, and what must hold for others. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { BROKER_RULES, TOPIC_NAMESPACE_RULES } from '../../operator/resources/access.ts'
import { e2eFolder } from '../lib/paths.ts'
import { runProgram, runProgramOk } from '../../common/testing/process.ts'
import { CHART, manifests as render, manifestsOf, templateArgs, type Manifest } from './render.ts'
import { helmProgram } from './tools.ts'

const GOLDEN = join(e2eFolder, 'chart/golden/default.yaml')

describe('the chart', () => {
  it('passes helm lint', async () => {
    await runProgramOk(helmProgram(), ['lint', '--strict', CHART])
  })

  it('renders what it did', async () => {
    const { stdout } = await runProgramOk(helmProgram(), templateArgs([]))
    // The CRDs have tests of their own; versions would change half of the lines.
    const text = stdout
      .replace(/^ {2}(\S+\.ottla\.dev\.yaml): ".*"$/gm, '  $1: ...')
      .replace(/^ +(?:app\.kubernetes\.io\/version|helm\.sh\/chart): .*\n/gm, '')
    if (process.env['OTTLA_UPDATE_GOLDEN'] === '1') writeFileSync(GOLDEN, text)
    assert.equal(text, readFileSync(GOLDEN, 'utf8'), 'OTTLA_UPDATE_GOLDEN=1 takes it as it is now')
  })

  it("keeps the operator's memory request within a lower limit, and passes on its write timeout", async () => {
    const all = await render('operator.resources.limits.memory="200Mi"', 'operator.apiWriteTimeoutMs=12000')
    const deployment = JSON.stringify(all.find(({ kind }) => kind === 'Deployment'))
    assert.ok(deployment.includes('"requests":{"cpu":"50m","memory":"200Mi"}'))
    assert.ok(deployment.includes('{"name":"OTTLA_API_WRITE_TIMEOUT_MS","value":"12000"}'))
  })

  it('lets the operator do all that it allows to brokers, as Kubernetes lets it grant no more', async () => {
    const rendered = await render()
    const bound = rendered.filter(
      ({ kind, metadata }) => kind === 'ClusterRoleBinding' && metadata.annotations === undefined,
    )
    const rules = rendered
      .filter(
        ({ kind, metadata }) => kind === 'ClusterRole' && bound.some(({ roleRef }) => roleRef?.name === metadata.name),
      )
      .flatMap((role) => role.rules ?? [])
    for (const granted of [...BROKER_RULES, ...TOPIC_NAMESPACE_RULES]) {
      for (const group of granted.apiGroups)
        for (const resource of granted.resources)
          for (const verb of granted.verbs) {
            const isHeld = rules.some(
              ({ apiGroups, resources, verbs }) =>
                apiGroups.includes(group) && resources.includes(resource) && verbs.includes(verb),
            )
            assert.ok(isHeld, `${verb} ${resource}.${group}`)
          }
    }
  })

  it('gives the operator few rights in namespaces that it does not watch', async () => {
    const manifests = await render(
      'watchNamespaces=["a"]',
      'cluster.topicNamespaces=[{"namespace":"shop","topicPrefix":"shop."}]',
    )
    const bound = manifests.filter(({ kind, metadata }) => kind === 'RoleBinding' && metadata.annotations === undefined)
    assert.deepEqual(bound.map(({ metadata }) => metadata.namespace).sort(), ['a', 'kafka', 'ottla-system', 'shop'])
    const everywhere = manifests.filter(
      ({ kind, metadata }) => kind === 'ClusterRoleBinding' && metadata.annotations === undefined,
    )
    assert.deepEqual(everywhere.map(({ metadata }) => metadata.name).sort(), [
      'ottla-ottla-system-operator-nodes',
      'ottla-ottla-system-operator-topics',
    ])
  })

  it('makes pods that the restricted pod security standard lets in', async () => {
    const pods = (await render()).flatMap(({ spec }) => (spec?.template === undefined ? [] : [spec.template.spec]))
    assert.equal(pods.length, 3)
    for (const { securityContext, containers } of pods) {
      assert.partialDeepStrictEqual(securityContext, { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } })
      for (const container of containers) {
        assert.partialDeepStrictEqual(container.securityContext, {
          allowPrivilegeEscalation: false,
          readOnlyRootFilesystem: true,
          capabilities: { drop: ['ALL'] },
        })
        assert.deepEqual(Object.keys(container.resources).sort(), ['limits', 'requests'])
      }
    }
  })

  it('has each release lead by a Lease of its own', async () => {
    const leaseOf = async (release: string): Promise<string | undefined> => {
      const deployment = (await manifestsOf(release, [])).find(({ kind }) => kind === 'Deployment')
      const env = deployment?.spec?.template?.spec.containers[0]?.env
      return env?.find(({ name }) => name === 'OTTLA_LEASE')?.value
    }
    assert.deepEqual([await leaseOf('ottla'), await leaseOf('b')], ['ottla-operator', 'b-ottla-operator'])
  })

  it('takes namespaces whose names look like numbers', async () => {
    const rendered = await render(
      'cluster.namespace="4711"',
      'watchNamespaces=["4712"]',
      ...['podMonitor', 'alerts', 'dashboards'].map((part) => `monitoring.${part}.enabled=true`),
    )
    const found = new Set<unknown>()
    JSON.stringify(rendered, (_key, value: unknown) => {
      if (Number(value) === 4711 || Number(value) === 4712) found.add(value)
      return value
    })
    assert.deepEqual([...found].sort(), ['4711', '4712'])
  })

  it('has jobs that Kubernetes takes, whatever the release is called', async () => {
    for (const release of ['r'.repeat(50), `ottla-${'r'.repeat(44)}`]) {
      const jobs = (await manifestsOf(release, [])).filter(({ kind }) => kind === 'Job')
      assert.equal(jobs.length, 2)
      for (const { metadata } of jobs) assert.ok(metadata.name.length <= 63, metadata.name)
    }
  })

  it('adapts its jobs to a quota and to sidecar injection', async () => {
    const podsOf = async (...values: string[]): Promise<unknown[]> =>
      (await render(...values)).filter(({ kind }) => kind === 'Job').map(({ spec }) => spec?.template)
    const requests = { cpu: '50m', memory: '192Mi' }
    const pod = {
      metadata: { labels: { 'app.kubernetes.io/component': 'hook', inject: 'false' }, annotations: { mesh: 'off' } },
      spec: { containers: [{ resources: { requests, limits: { cpu: '1', memory: '512Mi' } } }] },
    }
    const adapted = await podsOf(
      'hooks.resources.limits.cpu="1"',
      'hooks.podLabels={"inject":"false","app.kubernetes.io/component":"operator"}',
      'hooks.podAnnotations={"mesh":"off"}',
    )
    assert.partialDeepStrictEqual(adapted, [pod, pod])
    // As with --reuse-values from a release that had no such values.
    assert.deepEqual(await podsOf('hooks=null'), await podsOf())
  })

  it('brings monitoring where it is asked for', async () => {
    const count = (manifests: readonly Manifest[], kind: string): number =>
      manifests.filter((manifest) => manifest.kind === kind).length
    const plain = await render()
    assert.deepEqual([count(plain, 'PodMonitor'), count(plain, 'PrometheusRule')], [0, 0])
    const full = await render(
      ...['podMonitor', 'alerts', 'dashboards'].map((part) => `monitoring.${part}.enabled=true`),
      'monitoring.podMonitor.labels={"release":"prometheus"}',
      'watchNamespaces=["a","b"]',
    )
    assert.deepEqual([count(full, 'PodMonitor'), count(full, 'PrometheusRule')], [2, 1])
    const shown = full.filter(({ metadata }) => metadata.name.includes('-dashboard-'))
    assert.equal(shown.length, 4)
    for (const { data = {} } of shown) for (const text of Object.values(data)) assert.ok(JSON.parse(text))
  })

  const refused: Readonly<Record<string, RegExp>> = {
    'cluster.broker=3': /broker/,
    'cluster.brokers="three"': /brokers/,
    'cluster.name="a.b"': /name/,
    'cluster.storage.siz="1Gi"': /siz/,
    'image.tags="1"': /tags/,
    'operator.replicas=0': /replicas/,
    'watchNamespaces="kafka"': /watchNamespaces/,
    'monitoring.podMonitor.interval="soon"': /interval/,
  }
  for (const [value, reason] of Object.entries(refused)) {
    it(`refuses ${value}`, async () => {
      const { status, stderr } = await runProgram(helmProgram(), templateArgs([value]))
      assert.notEqual(status, 0)
      assert.match(stderr, /values don't meet the specifications of the schema/)
      assert.match(stderr, reason)
    })
  }
})
