/** Spelled out rather than left open, so that a misspelt selector is refused: an empty one matches everything. */
import type { LabelRequirement, LabelSelector, NetworkPeer } from '../types/network-peer.ts'
import { list, map, object, oneOf, optional, text, type Schema } from './schema.ts'

const ITEMS = { maxSize: 100 }
const CIDR = { minSize: 1, maxSize: 49 }
const labelValue = text(undefined, { maxSize: 63 })

const requirement = object<LabelRequirement>('', {
  key: text('The label.', { maxSize: 317 }),
  operator: oneOf('How the label is compared.', ['In', 'NotIn', 'Exists', 'DoesNotExist']),
  values: optional(list('For In and NotIn.', labelValue, ITEMS)),
})

function selector(description: string): Schema<LabelSelector> {
  const schema = object<LabelSelector>(description, {
    matchLabels: optional(map('Labels that must all match.', labelValue, ITEMS)),
    matchExpressions: optional(list('Requirements that must all hold.', requirement, ITEMS)),
  })
  const url = 'https://kubernetes.io/docs/reference/kubernetes-api/common-definitions/label-selector/'
  return { ...schema, kubernetesType: { name: 'LabelSelector', url } }
}

export function cidrs(description: string): Schema<readonly string[]> {
  return list(description, text(undefined, CIDR), ITEMS)
}

export function networkPeers(description: string): Schema<readonly NetworkPeer[]> {
  const peer = object<NetworkPeer>('', {
    podSelector: optional(selector("Pods; in the Cluster's namespace unless namespaceSelector is set.")),
    namespaceSelector: optional(selector('Namespaces.')),
    ipBlock: optional(
      object<NonNullable<NetworkPeer['ipBlock']>>('An address range.', {
        cidr: text('Such as 10.0.0.0/8.', CIDR),
        except: optional(cidrs('Ranges to leave out.')),
      }),
    ),
  })
  return list(`${description} Unset: every source. Empty: none.`, peer, ITEMS)
}
