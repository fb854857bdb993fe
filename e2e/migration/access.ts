/** The users of the source, their rights, and which requests a cluster denies them. */
import { bindingOf } from '../../broker/admin/users/acl-bindings.ts'
import { errorInfo } from '../../broker/protocol/error-codes.ts'
import { produceApi } from '../../broker/protocol/messages/00-produce.ts'
import { fetchApi } from '../../broker/protocol/messages/01-fetch.ts'
import { findCoordinatorApi } from '../../broker/protocol/messages/10-find-coordinator.ts'
import { createTopicsApi } from '../../broker/protocol/messages/19-create-topics.ts'
import { deleteRecordsApi } from '../../broker/protocol/messages/21-delete-records.ts'
import { createAclsApi } from '../../broker/protocol/messages/30-create-acls.ts'
import { describeConfigsApi } from '../../broker/protocol/messages/32-describe-configs.ts'
import { describeClientQuotasApi } from '../../broker/protocol/messages/48-describe-client-quotas.ts'
import { encodeBatch } from '../../broker/protocol/records/encode-batch.ts'
import { aclOf } from '../../broker/security/authorization/acl.ts'
import { checked, Client } from '../../cli/client/client.ts'
import { parseClientProperties } from '../../cli/client/client-properties.ts'
import type { AclRule } from '../../crds/types/user.ts'

export type Properties = Readonly<Record<string, string>>

export const HOST = '127.0.0.1'
export const PASSWORD = 'correct-horse'
const ODD_NAME = "o'neil: #1 @%41"
/** `legacy` is in the JAAS file, and `inline` in server.properties. */
export const USERS = {
  admin: 'SCRAM-SHA-512',
  mirror: 'SCRAM-SHA-512',
  shop: 'SCRAM-SHA-512',
  billing: 'SCRAM-SHA-256',
  [ODD_NAME]: 'SCRAM-SHA-256',
  legacy: 'PLAIN',
  inline: 'PLAIN',
  device: 'MTLS',
}
export type UserName = keyof typeof USERS

const RULES: readonly (readonly [UserName | '*', AclRule])[] = [
  ['shop', { resourceType: 'Topic', name: '*', operations: ['Write', 'Create'] }],
  ['shop', { resourceType: 'Topic', name: 'audit', operations: ['Write'], permission: 'Deny' }],
  ['shop', { resourceType: 'TransactionalId', name: 'pay', patternType: 'Prefixed', operations: ['Write'] }],
  ['billing', { resourceType: 'Topic', name: 'orders', operations: ['Read'], host: HOST }],
  ['billing', { resourceType: 'Topic', name: 'payments', operations: ['Read'], host: '127.0.0.2' }],
  ['billing', { resourceType: 'Group', name: 'billing', operations: ['Read'] }],
  [ODD_NAME, { resourceType: 'Group', name: 'no: #é', operations: ['All'] }],
  ['legacy', { resourceType: 'Topic', name: '*', operations: ['All'] }],
  [
    'legacy',
    {
      resourceType: 'Topic',
      name: 'pay',
      patternType: 'Prefixed',
      operations: ['All'],
      permission: 'Deny',
      host: HOST,
    },
  ],
  ['inline', { resourceType: 'Cluster', operations: ['Create', 'AlterConfigs'] }],
  ['device', { resourceType: 'Topic', name: 'audit', operations: ['Write', 'Delete'] }],
  ['*', { resourceType: 'Topic', name: 'orders', operations: ['DescribeConfigs'] }],
  ['*', { resourceType: 'Topic', name: 'audit', operations: ['Delete'], permission: 'Deny' }],
]

/** All that differs between a client's config for Kafka and for Ottla. */
export interface Address {
  readonly ports: Readonly<Record<'SASL_SSL' | 'SSL' | 'SASL_PLAINTEXT', number>>
  readonly caFile: string
}

export function clientConfig(
  user: UserName,
  { ports, caFile }: Address,
  keyFile: string,
  password = PASSWORD,
): Properties {
  const mechanism = USERS[user]
  const protocol = mechanism === 'MTLS' ? 'SSL' : user === 'inline' ? 'SASL_PLAINTEXT' : 'SASL_SSL'
  return {
    'bootstrap.servers': `${HOST}:${ports[protocol]}`,
    'security.protocol': protocol,
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.location': caFile,
    ...(mechanism === 'MTLS'
      ? { 'ssl.keystore.type': 'PEM', 'ssl.keystore.location': keyFile }
      : {
          'sasl.mechanism': mechanism,
          'sasl.jaas.config': loginModule(mechanism, `username="${user}" password="${password}"`),
        }),
  }
}

export function loginModule(mechanism: string, options = ''): string {
  return `org.apache.kafka.common.security.${mechanism === 'PLAIN' ? 'plain.Plain' : 'scram.Scram'}LoginModule required ${options};`
}

export function propertiesText(properties: Properties): string {
  return Object.entries(properties)
    .map(([name, value]) => `${name}=${value}\n`)
    .join('')
}

export async function withClient<T>(config: Properties, work: (client: Client) => Promise<T>): Promise<T> {
  const { security, servers = '' } = await parseClientProperties(Buffer.from(propertiesText(config)), 'the test config')
  const client = new Client({
    servers: [{ host: HOST, port: Number(servers.split(':').at(-1)) }],
    security,
    clientId: 'test',
    timeoutMs: 90_000,
  })
  return await work(client).finally(() => client.close())
}

export async function createAcls(client: Client): Promise<void> {
  const creations = RULES.flatMap(([user, rule]) =>
    rule.operations.map((each) => bindingOf(aclOf(user, rule, each))),
  ).map((each) => ({ ...each, resourcePatternType: each.patternType }))
  for (const result of (await client.send('any', [createAclsApi, 1, 3], { creations })).results)
    checked(result, 'an ACL')
}

/** By request. None changes anything: brokers authorize before they look for the partition. */
export async function denials(client: Client): Promise<Record<string, boolean>> {
  const partition = 99
  const records = encodeBatch({ records: [{ timestamp: Date.now(), key: null, value: null, headers: [] }] })
  const responses: Record<string, object> = { quotas: await client.send('any', [describeClientQuotasApi, 0, 1], {}) }
  for (const name of ['orders', 'payments', 'audit', 'absent']) {
    responses[`describe ${name}`] = await client.metadata([name])
    responses[`write ${name}`] = await client.send('any', [produceApi, 7, 7], {
      acks: 1,
      topicData: [{ name, partitionData: [{ index: partition, records }] }],
    })
    responses[`read ${name}`] = await client.send('any', [fetchApi, 10, 10], {
      topics: [{ topic: name, partitions: [{ partition }] }],
    })
    responses[`delete from ${name}`] = await client.send('any', [deleteRecordsApi, 1, 1], {
      topics: [{ name, partitions: [{ partitionIndex: partition }] }],
    })
    responses[`configs of ${name}`] = await client.send('any', [describeConfigsApi, 2, 2], {
      resources: [{ resourceType: 2, resourceName: name }],
    })
    responses[`create ${name}`] = await client.send('controller', [createTopicsApi, 3, 3], {
      validateOnly: true,
      timeoutMs: 30_000,
      topics: [{ name, numPartitions: 1, replicationFactor: 1 }],
    })
  }
  for (const key of ['billing', 'no: #é', 'payer']) {
    for (const [keyType, kind] of ['group', 'transaction'].entries())
      responses[`${kind} ${key}`] = await client.send('any', [findCoordinatorApi, 2, 2], { key, keyType })
  }
  const isDenied = (response: object): boolean =>
    JSON.stringify(response)
      .matchAll(/"errorCode":(\d+)/g)
      .some(([, code]) => errorInfo(Number(code)).name.endsWith('AUTHORIZATION_FAILED'))
  return Object.fromEntries(Object.entries(responses).map(([request, response]) => [request, isDenied(response)]))
}
