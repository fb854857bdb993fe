import assert from 'node:assert/strict'
import { clientQuotaObjectName } from '../../../crds/types/client-quota.ts'
import { parseManifests } from '../read-manifests.ts'
import { convertStrimzi } from './convert.ts'

const convert = (spec: string) =>
  convertStrimzi(
    parseManifests(
      'f',
      Buffer.from(`{apiVersion: kafka.strimzi.io/v1beta2, kind: KafkaUser, metadata: {name: app}, spec: {${spec}}}`),
    ),
  )

describe('importing a KafkaUser', () => {
  it('says that the Secret has another name and other keys', () => {
    const notes = (type: string): string => convert(`authentication: {type: ${type}}`).notes.join()
    assert.match(notes('tls'), /Secret app-kafka-user instead of app.*tls\.crt and tls\.key/)
    assert.match(notes('scram-sha-512'), /Secret app-kafka-user instead of app.*client\.properties/)
  })

  it('keeps the principal and the kind of credential', () => {
    const secret = 'password: {valueFrom: {secretKeyRef: {name: s, key: k}}}'
    const types = ['tls', 'tls-external', 'scram-sha-512', `scram-sha-512, ${secret}`]
    assert.deepEqual(
      types.map((type) => convert(`authentication: {type: ${type}}`).manifests[0]?.['spec']),
      [
        { principal: 'CN=app', certificate: {} },
        { principal: 'CN=app' },
        { password: {} },
        { password: { secretRef: { name: 's', key: 'k' } } },
      ],
    )
  })

  it('converts ACLs and quotas', () => {
    const { manifests, notes } = convert(`authentication: {type: tls-external}, quotas: {producerByteRate: 1024},
      authorization: {type: simple, acls: [
        {resource: {type: topic, name: a., patternType: prefix}, operations: [Read, Write]},
        {resource: {type: cluster}, operation: Alter, type: deny, host: 10.0.0.1}]}`)
    const entity = [{ type: 'user', name: 'CN=app' }] as const
    const acls = [
      { resourceType: 'Topic', name: 'a.', patternType: 'Prefixed', operations: ['Read', 'Write'] },
      { resourceType: 'Cluster', operations: ['Alter'], permission: 'Deny', host: '10.0.0.1' },
    ]
    assert.deepEqual(
      manifests.map(({ kind, metadata, spec }) => [kind, metadata, spec]),
      [
        ['User', { name: 'app' }, { principal: 'CN=app', acls }],
        ['ClientQuota', { name: clientQuotaObjectName(entity) }, { entity, quotas: { producer_byte_rate: 1024 } }],
      ],
    )
    assert.match(notes.join('\n'), /^.*acls\[1\].host: MAY ALLOW MORE.*$/)
  })

  it('fails rather than drop a rule', () => {
    assert.throws(
      () => convert('authorization: {acls: [{resource: {type: cluster}, operation: All, type: no}]}'),
      /allow, deny/,
    )
    assert.throws(
      () => convert('authorization: {acls: [{resource: {type: topic}, operation: All}]}'),
      /name is required/,
    )
  })
})
