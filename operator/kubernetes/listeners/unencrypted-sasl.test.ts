import assert from 'node:assert/strict'
import { parse } from 'yaml'
import type { ClusterSpec, ExternalListener } from '../../../crds/types/cluster.ts'
import { clusterProblem } from '../../resources/cluster-problem.ts'
import { configMap } from '../../resources/config-map.ts'
import { clientFiles } from '../../resources/security/client-files.ts'
import { testCluster } from '../../resources/testing/test-cluster.ts'
import { clientAccess } from '../security/client-access.ts'
import { withoutSecurity } from '../security/migration.ts'
import { warnOfUnencryptedSasl } from './unencrypted-sasl.ts'

const SASL: ExternalListener = { name: 'SASL', type: 'Internal', port: 9095, authentication: ['SCRAM-SHA-512'] }
const ALLOWED: ExternalListener = { ...SASL, allowSaslWithoutTls: true }
const ENCRYPTED: ExternalListener = { ...SASL, name: 'TLS', type: 'NodePort', port: 9096, tls: {} }

describe('a listener with SASL but without TLS', () => {
  const secured = (...listeners: ExternalListener[]) => testCluster({ security: { plaintext: 'Disabled' }, listeners })

  it('needs its field, security and a port', () => {
    const { port, ...portless } = ALLOWED
    const refused: [Partial<ClusterSpec>, RegExp][] = [
      [{ security: {}, listeners: [SASL] }, /set allowSaslWithoutTls: true/],
      [{ listeners: [ALLOWED] }, /requires spec\.security/],
      [{ security: {}, listeners: [portless] }, /explicit port/],
      [{ security: {}, listeners: [{ ...ALLOWED, authentication: ['MTLS'] }] }, /MTLS authentication requires tls/],
    ]
    for (const [spec, message] of refused) assert.match(clusterProblem(testCluster(spec))?.message ?? '', message)
    assert.equal(clusterProblem(secured(ALLOWED)), undefined)
  })

  it('reaches only secured brokers, and is reported', () => {
    const [file = ''] = Object.values(configMap(secured(ALLOWED)).data ?? {})
    const { type, ...expected } = ALLOWED
    assert.deepEqual((parse(file) as { listeners: unknown }).listeners, [{ ...expected, internal: true }])
    assert.deepEqual(withoutSecurity(secured(ALLOWED)).spec.listeners, [])
    const messages: string[] = []
    for (const cluster of [secured(ENCRYPTED), secured(ALLOWED, ENCRYPTED)])
      warnOfUnencryptedSasl({ tell: (_, { message }) => void messages.push(message) }, cluster)
    assert.match(messages.join('\n'), /^SASL runs without TLS on SASL: .*$/)
  })

  it("is in Users' client files only if no encrypted listener takes their credential", () => {
    const filesOf = (...listeners: ExternalListener[]) =>
      clientFiles(
        { type: 'password', username: 'a', password: 'b' },
        clientAccess(
          secured(...listeners),
          { files: { 'cluster-ca.crt': 'CA' }, authorities: undefined },
          listeners.map(({ name }) => ({ name, bootstrapServers: `${name}:1` })),
        ).listeners,
      )
    const files = filesOf(ALLOWED)
    for (const name of ['client.properties', 'librdkafka.properties']) {
      assert.match(files[name] ?? '', /^security\.protocol=SASL_PLAINTEXT$/m)
      assert.doesNotMatch(files[name] ?? '', /^ssl\./m)
    }
    assert.equal(files['ca.crt'], undefined)
    assert.equal(filesOf(ALLOWED, ENCRYPTED)['security.protocol'], 'SASL_SSL')
  })
})
