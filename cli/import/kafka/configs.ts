/** Converts broker configs, group configs and quotas, with the checks that a broker applies to them. */
import { checkedEntity, checkQuota } from '../../../broker/quota/quota-keys.ts'
import { brokerConfigDef, isBrokerConfigName } from '../../../config/broker-configs.ts'
import { parseGroupConfig, validateGroupConfig } from '../../../config/group-configs.ts'
import type { BrokerConfig } from '../../../config/resolve.ts'
import { checkStaticConfig } from '../../../config/static-config.ts'
import { unsupportedConfig } from '../../../config/unsupported-configs.ts'
import type { ClientQuotaSpec } from '../../../crds/types/client-quota.ts'
import type { GroupConfigSpec } from '../../../crds/types/group-config.ts'
import { sortedBy } from '../../client/output.ts'
import { isLostGuard } from '../verdict.ts'
import { replicasFor, type Conversion } from './conversion.ts'

const SECTION = 'Configs and quotas'
/** Converted with the listeners and ACLs. */
const SECURITY =
  /^((advertised\.)?listeners$|listener\.security\.|security\.inter\.|super\.users$|allow\.everyone\.|authorizer\.class\.)|(^|\.)(sasl\.(enabled\.mechanisms|jaas\.config)|ssl\.(key|truststore|client\.auth|principal).*)$/
/** They decide who may do what, and the first broker's values are converted. */
const ACCESS =
  /(security\.protocol\.map|authorizer\.class\.name|sasl\.enabled\.mechanisms|ssl\.client\.auth|mapping\.rules|handler\.class|topics?\.enable)$/
const PLUGIN = /(\.class(\.name)?|\.reporters|\.providers)$/
/** Ottla has these too, but Kafka's values would do harm. */
const LOCAL_CONFIGS = [
  [/^log\.flush\./, "Kafka's values would turn off the fsync before each acknowledgement"],
  [/^broker\.rack$/, "racks come from the nodes' labels, with spec.rack"],
  [
    /^(broker\.|queued\.|leader\.imbalance\.|log\.cleaner\.(dedupe|io)\.buffer\.)|\.throttled\./,
    "it is tuned for Kafka's brokers",
  ],
] as const
const REPLICA_COUNT = /(replication\.factor|min\.isr|min\.insync\.replicas)$/
const MAX_GROUP_ID_LENGTH = 1000

export function convertBrokerConfig(conversion: Conversion): Readonly<Record<string, string>> {
  const { kafka, target, report } = conversion
  const [first] = kafka.brokers
  const given = new Map<string, string>()
  for (const name of new Set(kafka.brokers.flatMap(({ config }) => [...config.keys()]))) {
    reportGuard(conversion, name)
    if (SECURITY.test(name)) continue
    const values = kafka.brokers.map(({ config }) => config.get(name))
    const value = values.find((each) => typeof each === 'string')
    const reason = reasonToSkip(name, value)
    if (reason !== undefined || value === undefined) {
      report.add(SECTION, reason ?? 'Left out: Kafka hides the value.', name)
      continue
    }
    if (new Set(values).size > 1) report.add(SECTION, 'The brokers differ. All get this value.', `${name}=${value}`)
    const count = name.endsWith('.factor')
      ? replicasFor(conversion, Number(value))
      : Math.min(Number(value), target.brokers)
    const isResized = REPLICA_COUNT.test(name) && count !== Number(value)
    if (isResized) report.add(SECTION, `Changed to ${count}, to suit the number of brokers.`, name)
    given.set(name, isResized ? String(count) : value)
  }
  for (const [name, value] of first.defaults) {
    if (!value || !isBrokerConfigName(name) || given.has(name) || reasonToSkip(name, value)) continue
    const own = brokerConfigDef(name).defaultValue
    if (own !== value)
      report.add(SECTION, 'Not set on Kafka, and the default differs.', `${name}: ${value} becomes ${own}`)
  }
  for (;;) {
    const {
      config,
      ignored,
      problems: [problem],
    } = checkStaticConfig(Object.fromEntries(given))
    for (const { name, reason } of ignored) report.add(SECTION, `Left out: ${reason}.`, name)
    if (problem === undefined) return config
    // Of two conflicting configs, only the second may be set.
    const name = given.has(problem.configName)
      ? problem.configName
      : given.keys().find((each) => problem.message.includes(each))
    if (name === undefined) throw problem
    if (isBrokerConfigName(name)) report.addGap(SECTION, `Left out: ${problem.message}`, name)
    else report.add(SECTION, `Left out: ${problem.message}`, name)
    given.delete(name)
  }
}

function reportGuard({ kafka, files, report }: Conversion, name: string): void {
  const values = kafka.brokers.map(({ config, defaults }) =>
    config.has(name) ? (config.get(name) ?? files.serverConfig.get(name) ?? null) : (defaults.get(name) ?? ''),
  )
  if (values.some((value) => isLostGuard(name, value)))
    report.addWiderAccess('Kafka refuses clients or requests with this config, which does not carry over.', name)
  else if (ACCESS.test(name) && (new Set(values).size > 1 || values.includes(null)))
    report.addWiderAccess('the brokers differ in this config, or hide a value that --server-config lacks.', name)
}

function reasonToSkip(name: string, value: string | undefined): string | undefined {
  if (isBrokerConfigName(name)) {
    const reason = LOCAL_CONFIGS.find(([pattern]) => pattern.test(name))?.[1]
    return reason && `Left out: ${reason}.`
  }
  if (PLUGIN.test(name) && value !== '' && !/^org\.apache\.kafka\.[\w.]+$/.test(value ?? ''))
    return 'WARNING: Java plugins cannot be loaded, so their policies, principals, logins and metrics are gone.'
  const reason = unsupportedConfig(name, value ?? '')?.reason
  return reason && `Left out: ${reason}.`
}

export function convertGroupConfigs({ kafka, report }: Conversion, broker: BrokerConfig): GroupConfigSpec[] {
  return [...kafka.groupConfigs].flatMap(([groupId, given]) => {
    const subject = `group ${groupId}`
    const entries = [...given]
      .map(([name, value]) => [name, value ?? ''] as const)
      .filter(([name, value]) => report.accepts(SECTION, subject, () => parseGroupConfig(name, value)))
    const config = Object.fromEntries(entries)
    if (
      entries.length === 0 ||
      !report.accepts(SECTION, `all configs of ${subject}`, () => validateGroupConfig(config, broker))
    )
      return []
    if (groupId.length <= MAX_GROUP_ID_LENGTH) return { groupId, config }
    report.addGap(SECTION, `Left out: the id has more than ${MAX_GROUP_ID_LENGTH} characters.`, subject)
    return []
  })
}

export function convertQuotas({ kafka, files, report }: Conversion): ClientQuotaSpec[] {
  const specs = (kafka.quotas ?? files.quotas).flatMap(({ entity, values }) => {
    const subject = entity.map(({ entityType, entityName }) => `${entityType} ${entityName ?? '(default)'}`).join(', ')
    const quotas = sortedBy(values, ({ key }) => key)
      .filter(({ key, value }) =>
        report.accepts(SECTION, `${key} of ${subject}`, () => checkQuota(checkedEntity(entity), key, value)),
      )
      .map(({ key, value }) => [key, value] as const)
    return quotas.length === 0 ? [] : { entity: checkedEntity(entity), quotas: Object.fromEntries(quotas) }
  })
  return sortedBy(specs, ({ entity }) => JSON.stringify(entity))
}
