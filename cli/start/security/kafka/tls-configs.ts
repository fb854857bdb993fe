/** The `ssl.*` configs of one SSL or SASL_SSL listener. */
import type { KafkaListenerSettings } from '../../../../broker/security/kafka-settings.ts'
import { SecuritySettingsError } from '../../../../broker/security/settings-error.ts'
import { principalMappingProblem } from '../../../../crds/rules/principal-mapping.ts'
import type { ListenerSecurity } from '../../../../crds/types/security-settings.ts'
import { listItems, type Setting } from '../../settings.ts'
import { keyStore, trustStore } from '../../../shared/java/key-stores.ts'
import { refuse, storeSource } from '../../../shared/java/store-source.ts'
import type { SecurityConfigs } from './security-configs.ts'

export interface TlsConfigs {
  readonly tls: NonNullable<ListenerSecurity['tls']>
  readonly isMutual: boolean
  readonly kafka: KafkaListenerSettings
}

type Lookup = (name: string) => Setting | undefined

const DEFAULT_ENGINE = 'org.apache.kafka.common.security.ssl.DefaultSslEngineFactory'

/** Opens the stores once, so that a bad one is reported with the other problems. Errors: {@link SecuritySettingsError}. */
export async function resolveTls(configs: SecurityConfigs, listener: string, hasSasl: boolean): Promise<TlsConfigs> {
  const get: Lookup = (name) => configs.get(name, listener)
  refuseUnsupported(get)
  // Kafka applies only the listener's own value to SASL_SSL (KIP-684).
  const clientAuth =
    configs.ofListener('ssl.client.auth', listener) ?? (hasSasl ? undefined : configs.get('ssl.client.auth'))
  const mode = clientAuth?.value.toLowerCase() ?? 'none'
  if (clientAuth && !['none', 'requested', 'required'].includes(mode))
    refuse(clientAuth, 'must be none, requested or required')
  const isMutual = mode !== 'none'
  const keySource = storeSource(get, 'keystore', ['ssl.keystore.key', 'ssl.keystore.certificate.chain'])
  if (keySource === undefined)
    throw new SecuritySettingsError(`listener ${listener} has TLS, but ssl.keystore.location is not set`)
  const trustSource = isMutual ? storeSource(get, 'truststore', ['ssl.truststore.certificates']) : undefined
  if (clientAuth && isMutual && trustSource === undefined) refuse(clientAuth, 'requires ssl.truststore.location')
  const keys = keyStore({ ...keySource, keyPassword: get('ssl.key.password')?.value })
  const clientCa = trustSource && trustStore(trustSource)
  await keys()
  await clientCa?.()
  const rules = isMutual && !hasSasl ? get('ssl.principal.mapping.rules') : undefined
  const problem = rules && principalMappingProblem(rules.value)
  if (rules && problem) refuse(rules, `is invalid: ${problem}`)
  return {
    tls: {
      certFile: keySource.name,
      keyFile: keySource.name,
      ...(trustSource && { clientCaFile: trustSource.name }),
      ...(rules && { principalMappingRules: rules.value }),
    },
    isMutual,
    kafka: {
      sources: {
        cert: async () => (await keys())[0].cert,
        key: async () => (await keys())[0].key,
        ...(clientCa && { clientCa }),
      },
      ...(mode === 'requested' && { isCertificateOptional: true }),
      ...(requiresTls13(get('ssl.enabled.protocols')) && { minVersion: 'TLSv1.3' }),
    },
  }
}

function refuseUnsupported(get: Lookup): void {
  const [ciphers, engine] = [get('ssl.cipher.suites'), get('ssl.engine.factory.class')]
  if (ciphers)
    refuse(ciphers, "is not supported: the list would not be enforced; remove it to use Node's default suites")
  if (engine && engine.value !== DEFAULT_ENGINE) refuse(engine, 'is not supported: Java plugins cannot be loaded')
}

function requiresTls13(setting: Setting | undefined): boolean {
  const versions = listItems(setting)
  if (setting === undefined || versions.includes('TLSv1.2')) return false
  return versions.includes('TLSv1.3') || refuse(setting, 'must include TLSv1.2 or TLSv1.3')
}
