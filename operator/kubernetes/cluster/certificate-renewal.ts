/**
 * Renews certificates while the Cluster's spec is refused, for the spec that they were last issued for. It leaves `broker.yaml` and
 * the CAs as they are.
 */
import { ApiError } from '../../../store/kubernetes/api-error.ts'
import { parseAuthorities } from '../../resources/security/authorities.ts'
import { certificateFiles } from '../../resources/security/certificate-files.ts'
import { withIssuedSpec } from '../../resources/security/issued-spec.ts'
import { authoritySecretName, brokerSecretName, CLUSTER_CA_FILE, type Files } from '../../resources/security/names.ts'
import { brokerSecret, caBundle } from '../../resources/security/objects.ts'
import type { BrokerAddresses } from '../listeners/broker-addresses.ts'
import { applyObject, RefusedObjectError } from '../object-applier.ts'
import type { AuthorityInputs } from '../security/authority-secret.ts'
import { clientAccess, type ClientAccess } from '../security/client-access.ts'
import { readSecret } from '../security/secrets.ts'

export interface RenewalInputs extends Omit<AuthorityInputs, 'previous'> {
  readonly addresses: BrokerAddresses
}

/** Returns what the renewal of Users' certificates needs, if that is known. Errors: StoreError. */
export async function renewCertificates(inputs: RenewalInputs): Promise<ClientAccess | undefined> {
  if (inputs.state.spec.security === undefined) return undefined
  try {
    return await renew(inputs)
  } catch (error) {
    if (!(error instanceof RefusedObjectError || (error instanceof ApiError && error.status === 403))) throw error
    warn(inputs, error.message)
    return undefined
  }
}

async function renew(inputs: RenewalInputs): Promise<ClientAccess | undefined> {
  const { api, view, state, addresses, nowMs } = inputs
  const { namespace } = view.cluster.metadata
  const read = async (name: string): Promise<Files | undefined> => (await readSecret(api, { namespace, name }))?.files
  const live = await readSecret(api, { namespace, name: brokerSecretName(view.cluster) })
  const cluster = withIssuedSpec(view.cluster, live?.metadata.annotations)
  if (live === undefined || cluster === undefined) {
    warn(inputs, `Secret ${brokerSecretName(view.cluster)} has no record of an accepted spec. See the condition Ready.`)
    return undefined
  }
  const found = parseAuthorities((await read(authoritySecretName(cluster))) ?? {})
  const isUsable = typeof found !== 'string' && found.generation >= (state.spec.security?.caGeneration ?? 0)
  if (!isUsable) warn(inputs, `Secret ${authoritySecretName(cluster)} is missing, invalid or outdated.`)
  const authorities = isUsable ? found : undefined
  const { brokers: brokerCount, listeners = [] } = cluster.spec
  const { files, problem } = await certificateFiles({
    cluster,
    brokerCount,
    authorities,
    nowMs,
    externalHosts: await addresses.externalHosts({ ...view, cluster }),
    previous: live.files,
    readSecret: read,
  })
  if (problem !== undefined) warn(inputs, problem.message)
  await applyObject(api, cluster, brokerSecret(cluster, { ...live.files, ...files }, brokerCount))
  await applyObject(api, cluster, caBundle(cluster, files[CLUSTER_CA_FILE] ?? ''))
  // A spec can be refused after its Secret was written. Users must not lose a listener that still serves them.
  const served = cluster.status?.listeners
  const isKnown = served?.every(({ name }) => name === 'PLAINTEXT' || listeners.some((each) => each.name === name))
  return isKnown === true ? clientAccess(cluster, { files, authorities }, served) : undefined
}

function warn({ events, view }: RenewalInputs, message: string): void {
  events.tell(view.cluster, { type: 'Warning', reason: 'CertificatesNotRenewed', message })
}
