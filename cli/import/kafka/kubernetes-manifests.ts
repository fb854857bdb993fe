/** A plan as manifests. The Secrets are apart, so that the others can be printed and kept in Git. Pure. */
import type { ClusterSpec } from '../../../crds/types/cluster.ts'
import { MIRROR_HOSTS_ANNOTATION, MIRROR_SECRET_LABEL } from '../../../crds/types/mirror-access.ts'
import { PASSWORD_LABEL, userObjectName, VERIFIER_KEY_SUFFIX } from '../../../crds/types/user.ts'
import { formatVerifier } from '../../../store/verifiers/scram-verifier.ts'
import { printable } from '../../client/output.ts'
import { UsageError } from '../../shared/errors.ts'
import { validManifest } from '../manifests.ts'
import { unlessEmpty } from '../strimzi/resource.ts'
import { IMPORTED_LABEL } from './conversion.ts'
import type { Plan, PlannedResource } from './convert.ts'
import { CLIENT_CA_SECRET } from './listeners.ts'

type Texts = Readonly<Record<string, string | undefined>>

const MIN_VOLUME_GIB = 10
/** The volumes start half full. */
const HEADROOM = 2

/** Errors: UsageError. */
export function kubernetesManifests(
  plan: Plan,
  namespace: string | undefined,
): { manifests: object[]; secrets: object[] } {
  const [manifests, secrets]: [object[], object[]] = [[], []]
  const labels = { [IMPORTED_LABEL]: 'kafka' }
  const add = (kind: PlannedResource['kind'] | 'Cluster' | 'Mirror', name: string, spec: object): void => {
    manifests.push(
      validManifest({ name, namespace, labels }, { kind, spec }, (text) => new UsageError(printable(text))),
    )
  }
  const addSecret = (name: string, files: Texts, label?: string, annotations?: Texts): string | undefined => {
    const encoded = Object.entries(files).map(
      ([key, text]) => [key, text && Buffer.from(text).toString('base64')] as const,
    )
    const data = unlessEmpty(Object.fromEntries(encoded))
    const metadata = { name, namespace, labels: { ...labels, ...(label && { [label]: 'true' }) }, annotations }
    if (data) secrets.push({ apiVersion: 'v1', kind: 'Secret', metadata, data })
    return data && name
  }
  add('Cluster', 'ottla', clusterSpec(plan))
  addSecret(CLIENT_CA_SECRET, { 'ca.crt': plan.clientCa })
  for (const { kind, name, spec, verifier } of plan.resources) {
    const files = { [`password${VERIFIER_KEY_SUFFIX}`]: verifier && formatVerifier(verifier) }
    const secret = addSecret(userObjectName(`${name}-imported-password`), files, PASSWORD_LABEL)
    add(kind, name, { ...spec, password: secret && { secretRef: { name: secret } } })
  }
  const { specs, hosts, credentials } = plan.mirrors
  const { ca, cert, key, ...login } = credentials
  const files = { ...login, 'ca.crt': ca, 'tls.crt': cert, 'tls.key': key }
  const secretName = addSecret('old-kafka', files, MIRROR_SECRET_LABEL, { [MIRROR_HOSTS_ANNOTATION]: hosts.join() })
  for (const [name, spec] of specs) add('Mirror', name, { ...spec, source: { ...spec.source, secretName } })
  return { manifests, secrets }
}

function clusterSpec({ brokers, sizeBytes, config, security, listeners, isLocal, mirrors }: Plan): ClusterSpec {
  return {
    brokers,
    storage: { size: `${Math.max(MIN_VOLUME_GIB, Math.ceil((HEADROOM * sizeBytes) / brokers / 2 ** 30))}Gi` },
    config,
    ...(security && { security, listeners: listeners.map((each) => ({ ...each, type: 'Internal' })) }),
    ...(isLocal && { networkPolicy: { kafkaPeers: [], httpPeers: [] } }),
    mirrorHosts: mirrors.hosts,
  }
}
