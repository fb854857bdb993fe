import { clientQuotaObjectName } from '../../../crds/types/client-quota.ts'
import { PASSWORD_LABEL } from '../../../crds/types/user.ts'
import type { SourceField } from '../source-field.ts'
import { HOST_RULES } from '../verdict.ts'
import { unlessEmpty, type Converted, type Related } from './resource.ts'

const QUOTAS = {
  producerByteRate: 'producer_byte_rate',
  consumerByteRate: 'consumer_byte_rate',
  requestPercentage: 'request_percentage',
  controllerMutationRate: 'controller_mutation_rate',
}

/** A User with the principal that Strimzi gives it, and a ClientQuota if it has quotas. */
export function convertKafkaUser(source: SourceField, related: Related): Converted[] {
  if (!isOfInput(source, related)) {
    source.gap('not converted: its strimzi.io/cluster label names no Kafka in the input')
    return []
  }
  const spec = source.at('spec')
  const name = source.at('metadata', 'name').string() ?? ''
  const credential = convertAuthentication(spec.at('authentication'), name)
  spec.at('authorization', 'type').skip()
  const acls = spec.at('authorization', 'acls').items().map(convertRule)
  const user: Converted = { kind: 'User', spec: { ...credential, acls: unlessEmpty(acls) } }
  const quotas = unlessEmpty(
    Object.fromEntries(Object.entries(QUOTAS).map(([field, key]) => [key, spec.at('quotas', field).take()])),
  )
  if (quotas === undefined) return [user]
  const entity = [{ type: 'user', name: credential.principal ?? name }] as const
  return [user, { kind: 'ClientQuota', name: clientQuotaObjectName(entity), spec: { entity, quotas } }]
}

/** The user of another Kafka has no rights on this one. Strimzi may watch another namespace for users. */
export function isOfInput(user: SourceField, { kafkas }: Related): boolean {
  const cluster = user.at('metadata', 'labels', 'strimzi.io/cluster').string()
  return kafkas.length === 0 || kafkas.some((kafka) => kafka.at('metadata', 'name').string() === cluster)
}

function convertAuthentication(
  authentication: SourceField,
  name: string,
): { principal?: string; certificate?: object; password?: object } {
  if (!authentication.isPresent) return {}
  const type = authentication.at('type').string()
  if (type === 'tls-external') return { principal: `CN=${name}` }
  const noteSecret = (keys: string): void =>
    authentication.note(`applications must mount the Secret ${name}-kafka-user instead of ${name}. It has ${keys}`)
  if (type === 'tls') {
    noteSecret('tls.crt and tls.key instead of user.crt and user.key, and no user.p12')
    authentication.note("the operator issues a new certificate; Strimzi's is not copied")
    return { principal: `CN=${name}`, certificate: {} }
  }
  if (type !== 'scram-sha-512') throw authentication.at('type').error('must be tls, tls-external or scram-sha-512')
  noteSecret('client.properties instead of sasl.jaas.config')
  const secret = authentication.at('password', 'valueFrom', 'secretKeyRef')
  if (!secret.isPresent) {
    authentication.note("the operator generates a new password; set password.secretRef to keep Strimzi's")
    return { password: {} }
  }
  secret.note(`add the label ${PASSWORD_LABEL}=true to this Secret`)
  return { password: { secretRef: { name: secret.at('name').string(), key: secret.at('key').string() } } }
}

/** An invalid rule fails the import: leaving out a Deny would widen access. */
export function convertRule(rule: SourceField): object {
  if (rule.at('host').string() !== '*') rule.at('host').widens(HOST_RULES)
  const resource = rule.at('resource')
  const operations = [...rule.at('operations').items(), rule.at('operation')].flatMap((field) => field.string() ?? [])
  return {
    resourceType: translate(resource.at('type'), {
      topic: 'Topic',
      group: 'Group',
      cluster: 'Cluster',
      transactionalId: 'TransactionalId',
    }),
    name: resource.at('name').string(),
    patternType: translate(resource.at('patternType'), { literal: 'Literal', prefix: 'Prefixed' }),
    operations: [...new Set(operations)],
    permission: translate(rule.at('type'), { allow: 'Allow', deny: 'Deny' }),
    host: rule.at('host').string(),
  }
}

function translate(field: SourceField, names: Readonly<Record<string, string>>): string | undefined {
  const value = field.string()
  if (value === undefined) return undefined
  if (!Object.hasOwn(names, value)) throw field.error(`must be one of ${Object.keys(names).join(', ')}`)
  return names[value]
}
