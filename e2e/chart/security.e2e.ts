import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'yaml'
import type { Cluster } from '../../crds/types/cluster.ts'
import { clusterProblem } from '../../operator/resources/cluster-problem.ts'
import { CHART, manifests, notes } from './render.ts'

const PRODUCTION = Object.entries(parse(readFileSync(join(CHART, 'values-production.yaml'), 'utf8')) as object).map(
  ([name, value]) => `${name}=${JSON.stringify(value)}`,
)

describe('security in the chart', () => {
  it('grants access to Secrets only on request, and never to list them', async () => {
    const verbs = async (...values: string[]): Promise<string[]> =>
      (await manifests(...values))
        .flatMap(({ rules = [] }) => rules)
        .flatMap((rule) => (rule.resources.includes('secrets') ? rule.verbs : []))
    assert.deepEqual(await verbs(), [])
    for (const value of ['cluster.security={}', 'operator.manageSecrets=true', 'cluster.mirrorHosts=["a:1"]']) {
      assert.deepEqual(await verbs(value), ['get', 'create', 'patch', 'delete'])
    }
  })

  it('grants access to routes only on request, and only of the kinds in use', async () => {
    const granted = async (...values: string[]): Promise<string[]> =>
      (await manifests(...values))
        .flatMap(({ rules = [] }) => rules)
        .flatMap(({ resources }) => resources)
        .filter((resource) => /routes|ingresses/.test(resource))
    assert.deepEqual(await granted(), [])
    assert.deepEqual(await granted('cluster.listeners=[{"name":"A","type":"TLSRoute"}]'), ['tlsroutes'])
    const all = ['tlsroutes', 'ingresses', 'routes', 'routes/custom-host']
    assert.deepEqual(await granted('operator.manageRoutes=true'), all)
  })

  it('grants access to PersistentVolumes only on request', async () => {
    const verbs = async (...values: string[]): Promise<string[]> =>
      (await manifests(...values))
        .flatMap(({ rules = [] }) => rules)
        .flatMap((rule) => (rule.resources.includes('persistentvolumes') ? rule.verbs : []))
    assert.deepEqual(await verbs(...PRODUCTION), [])
    for (const value of [
      'operator.manageVolumes=true',
      'cluster.healing.delaySeconds=60',
      'cluster.storage.replaceVolumes=true',
    ]) {
      assert.deepEqual(await verbs(value), ['get', 'patch'])
    }
  })

  it('has production values that the operator accepts, with its role bound in one namespace', async () => {
    const rendered = await manifests(...PRODUCTION)
    const cluster = rendered.find(({ kind }) => kind === 'Cluster') as unknown as Cluster
    assert.equal(clusterProblem(cluster), undefined)
    assert.partialDeepStrictEqual(cluster.spec.security, { plaintext: 'Disabled', authorization: 'Enforce' })
    const bindings = rendered.filter(({ roleRef }) => roleRef?.name === 'ottla-ottla-system-operator')
    assert.deepEqual(
      bindings.map(({ metadata }) => metadata.namespace),
      ['kafka'],
    )
  })

  it('warns unless the cluster is secured', async () => {
    assert.match(await notes(), /WARNING: .*\n.*values-production\.yaml/)
    assert.match(await notes(...PRODUCTION, 'cluster.security.authorization="Audit"'), /WARNING: ACLs are not enforced/)
    assert.match(await notes(...PRODUCTION, 'cluster.security.plaintext="Enabled"'), /WARNING: Port 9092/)
    assert.doesNotMatch(await notes(...PRODUCTION), /WARNING|9092/)
  })
})
