import assert from 'node:assert/strict'
import { clusterProblem } from './cluster-problem.ts'
import { configMap } from './config-map.ts'
import { podTemplate } from './pod-template.ts'
import { testCluster } from './testing/test-cluster.ts'

const url = 'https://registry.example/api'

describe('a Cluster with a schema registry', () => {
  it('mounts only the keys that it needs, as optional, where the settings expect them', () => {
    const schemaRegistry = { url, credentialsSecretName: 'login', caSecretName: 'ca' }
    const { containers, volumes = [] } = podTemplate(testCluster({ schemaRegistry }), 'image').spec
    const { name, mountPath = '' } = containers[0]?.volumeMounts?.at(-1) ?? {}
    assert.deepEqual(JSON.parse(containers[0]?.env?.at(-1)?.value ?? ''), {
      url,
      credentialsDir: mountPath,
      caFile: `${mountPath}/ca.crt`,
    })
    const item = (key: string): object => ({ key, path: key })
    const sources = [
      { secret: { name: 'login', optional: true, items: [item('username'), item('password')] } },
      { secret: { name: 'ca', optional: true, items: [item('ca.crt')] } },
    ]
    assert.deepEqual(volumes.at(-1), { name, projected: { sources } })
  })

  it('gives brokers nothing but a variable, which earlier releases ignore', () => {
    const cluster = testCluster({ schemaRegistry: { url } })
    const { spec } = podTemplate(testCluster(), 'image')
    assert.doesNotMatch(JSON.stringify(spec), /schema/i)
    const variable = { name: 'OTTLA_SCHEMA_REGISTRY', value: JSON.stringify({ url }) }
    const containers = spec.containers.map((each) => ({ ...each, env: [...(each.env ?? []), variable] }))
    assert.deepEqual(podTemplate(cluster, 'image').spec, { ...spec, containers })
    assert.deepEqual(configMap(cluster), configMap(testCluster()))
  })

  it('refuses a URL that brokers could not start with', () => {
    assert.equal(clusterProblem(testCluster({ schemaRegistry: { url } })), undefined)
    const schemaRegistry = { url: 'https://registry.example:99999' }
    assert.equal(clusterProblem(testCluster({ schemaRegistry }))?.reason, 'InvalidSchemaRegistry')
  })
})
