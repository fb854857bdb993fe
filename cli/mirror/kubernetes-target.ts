/** The Mirror resources of a namespace. */
import { mirrorsView, type OrphanedCopy } from '../../broker/web/api/mirrors.ts'
import type { Mirror } from '../../crds/types/mirror.ts'
import { API_VERSION } from '../../crds/types/resource.ts'
import { topicNameOf, type Topic } from '../../crds/types/topic.ts'
import type { ApiClient, ApiKind } from '../../store/kubernetes/api-client.ts'
import { ApiError } from '../../store/kubernetes/api-error.ts'
import { warn } from '../client/output.ts'
import { CommandFailure, UsageError } from '../shared/errors.ts'
import type { MirrorTarget } from './mirror-target.ts'

const MIRROR: ApiKind<Mirror> = { apiVersion: API_VERSION, kind: 'Mirror', plural: 'mirrors' }
const TOPIC: ApiKind<Topic> = { apiVersion: API_VERSION, kind: 'Topic', plural: 'topics' }
const MAX_ATTEMPTS = 3

export function kubernetesTarget(api: Pick<ApiClient, 'get' | 'list' | 'patch'>, namespace: string): MirrorTarget {
  return {
    async read({ withOrphans } = { withOrphans: false }) {
      try {
        const copies = withOrphans ? await listCopies(api, namespace) : []
        return mirrorsView((await api.list(MIRROR, { namespace })).items, Date.now(), undefined, copies)
      } catch (error) {
        throw error instanceof ApiError ? new CommandFailure(error.message.trim(), { cause: error }) : error
      }
    },

    async changePromotions(name, changes) {
      for (let attempt = 1; ; attempt++) {
        const mirror = await api.get(MIRROR, { namespace, name })
        if (mirror === undefined) throw new UsageError(`the Mirror '${name}' was deleted`)
        const others = mirror.spec.promote?.filter(({ topic }) => !changes.has(topic)) ?? []
        try {
          await api.patch(MIRROR, { namespace, name }, [
            // Not the resourceVersion, which changes with every status.
            { op: 'test', path: '/metadata/generation', value: mirror.metadata.generation },
            {
              op: 'add',
              path: '/spec/promote',
              value: [...others, ...changes.values().filter((each) => each !== null)],
            },
          ])
          return
        } catch (error) {
          if (!(error instanceof ApiError && error.reason === 'Invalid') || attempt === MAX_ATTEMPTS) throw error
        }
      }
    },
  }
}

/** A promotion removes `spec.mirror`. A role that may read only Mirrors sees no copies. */
async function listCopies(api: Pick<ApiClient, 'list'>, namespace: string): Promise<OrphanedCopy[]> {
  try {
    const { items } = await api.list(TOPIC, { namespace })
    return items.flatMap((each) =>
      each.spec.mirror ? [{ topic: topicNameOf(each), mirror: each.spec.mirror.name }] : [],
    )
  } catch (error) {
    if (!(error instanceof ApiError && error.status === 403)) throw error
    warn('you may not list Topics, so the copies of deleted Mirrors are not shown')
    return []
  }
}
