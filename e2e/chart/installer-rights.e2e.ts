/** Which objects the chart looks up. Helm 3, which needs little else of an API server, renders against a stand-in for one. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { parse } from 'yaml'
import { CHART, manifestsFor, templateArgs } from './render.ts'

const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
const ROLE = '/apis/rbac.authorization.k8s.io/v1/clusterroles/ottla-ottla-system-operator'
const BROKERS = '/apis/ottla.dev/v1alpha1/brokers'
const KINDS: Readonly<Record<string, readonly string[]>> = {
  '/api/v1': ['Namespace'],
  '/apis/apiextensions.k8s.io/v1': ['CustomResourceDefinition'],
  '/apis/rbac.authorization.k8s.io/v1': ['ClusterRole'],
  '/apis/ottla.dev/v1alpha1': ['Broker', 'Cluster'],
}

const crd = (plural: string): object => parse(readFileSync(join(CHART, `crds/${plural}.yaml`), 'utf8')) as object
const role = (...resources: string[]): object => ({ apiVersion: 'v1', kind: 'ClusterRole', rules: [{ resources }] })
const CURRENT = { [`${CRDS}/brokers.ottla.dev`]: crd('brokers'), [`${CRDS}/topics.ottla.dev`]: crd('topics') }
const FIRST_TOPIC_CRD = {
  ...crd('topics'),
  spec: { versions: [{ schema: { openAPIV3Schema: { properties: { spec: { properties: { replicas: {} } } } } } }] },
}
const OLD_BROKER = { kind: 'Broker', metadata: { namespace: 'shop' }, status: { version: '0.1.0' } }

/** The names of the Topic guard's manifests. Brokers are forbidden unless `objects` has them. */
async function guardsWith(objects: Readonly<Record<string, object>>, ...values: string[]): Promise<string[]> {
  const server = createServer((request, response) => {
    const path = request.url?.split('?')[0] ?? ''
    const resources = KINDS[path]?.map((kind) => ({
      kind,
      name: `${kind.toLowerCase()}s`,
      namespaced: path.includes('ottla'),
    }))
    const found = resources ? { kind: 'APIResourceList', resources } : objects[path]
    const [code, reason] = path === BROKERS ? [403, 'Forbidden'] : [404, 'NotFound']
    response.writeHead(found ? 200 : code, { 'content-type': 'application/json' })
    response.end(JSON.stringify(found ?? { apiVersion: 'v1', kind: 'Status', status: 'Failure', code, reason }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  try {
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    const args = ['--dry-run=server', '--kubeconfig', '/dev/null', '--kube-apiserver', url]
    const rendered = await manifestsFor([...templateArgs(values), ...args], 3)
    return rendered.flatMap(({ metadata }) => /topic-guard.*/.exec(metadata.name) ?? [])
  } finally {
    server.close()
  }
}

describe('an installer that may not list Brokers', () => {
  it('installs, and upgrades from 0.2.0', async () => {
    assert.deepEqual(await guardsWith(CURRENT), [])
    assert.deepEqual(await guardsWith({ ...CURRENT, [ROLE]: role('topics', 'users') }), [])
  })

  for (const [title, objects] of Object.entries({
    CRDs: { ...CURRENT, [`${CRDS}/topics.ottla.dev`]: FIRST_TOPIC_CRD },
    operator: { ...CURRENT, [ROLE]: role('topics') },
  })) {
    it(`is told of metadataGuard.enabled over the ${title} of 0.1.0, where others get the guard`, async () => {
      await assert.rejects(guardsWith(objects), /metadataGuard\.enabled=false/)
      assert.deepEqual(await guardsWith(objects, 'metadataGuard.enabled=false'), [])
      const brokers = { apiVersion: 'ottla.dev/v1alpha1', kind: 'BrokerList', items: [OLD_BROKER] }
      assert.deepEqual(await guardsWith({ ...objects, [BROKERS]: brokers }), ['topic-guard', 'topic-guard.shop'])
    })
  }
})
