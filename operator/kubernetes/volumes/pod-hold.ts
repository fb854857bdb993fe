/** Keeps a broker down. Its pod ends, but a finalizer keeps the object, so the StatefulSet cannot create the next one. */
import { API_GROUP, refOf } from '../../../crds/types/resource.ts'
import type { ApiClient } from '../../../store/kubernetes/api-client.ts'
import { evict, isPodReady, POD, type Pod } from '../api.ts'

const FINALIZER = `${API_GROUP}/volume-replacement`

/**
 * Whether the pod is held, and has ended. One that was never scheduled ends within 20 s of its deletion, and until then the
 * StatefulSet would recreate its PVC.
 */
export function isHeldDown(pod: Pod): boolean {
  const hasEnded = ['Succeeded', 'Failed'].includes(pod.status?.phase ?? '')
  return hasFinalizer(pod) && pod.metadata.deletionTimestamp !== undefined && hasEnded
}

/** A ready pod ends only if its PodDisruptionBudget allows it. Errors: StoreError. */
export async function holdDown(api: ApiClient, pod: Pod): Promise<void> {
  const { uid, deletionTimestamp, finalizers = [] } = pod.metadata
  if (deletionTimestamp !== undefined) return
  if (!hasFinalizer(pod)) await setFinalizers(api, pod, [...finalizers, FINALIZER])
  if (isPodReady(pod)) await evict(api, pod)
  else await api.delete(POD, refOf(pod), { preconditions: { uid } })
}

/** Errors: StoreError. */
export async function releasePods(api: ApiClient, pods: readonly Pod[]): Promise<void> {
  for (const pod of pods.filter(hasFinalizer)) {
    await setFinalizers(api, pod, pod.metadata.finalizers?.filter((each) => each !== FINALIZER) ?? [])
  }
}

function hasFinalizer({ metadata }: Pod): boolean {
  return metadata.finalizers?.includes(FINALIZER) === true
}

async function setFinalizers(api: ApiClient, pod: Pod, value: readonly string[]): Promise<void> {
  const { uid, resourceVersion, finalizers } = pod.metadata
  await api.patch(POD, refOf(pod), [
    { op: 'test', path: '/metadata/uid', value: uid },
    finalizers === undefined
      ? { op: 'test', path: '/metadata/resourceVersion', value: resourceVersion }
      : { op: 'test', path: '/metadata/finalizers', value: finalizers },
    { op: 'add', path: '/metadata/finalizers', value },
  ])
}
