/** An object that is being deleted cannot be restored yet. After a loss, whatever would finish its deletion may be gone too. */
import { someOf } from '../client/output.ts'
import { CommandFailure } from '../shared/errors.ts'
import { nameOf, type StoredObject } from './saved-object.ts'

const REMOVE_FINALIZERS = `--type=merge -p '{"metadata":{"finalizers":null}}'`
const MAX_NAMED = 5

/** Errors: CommandFailure, with the commands that end the wait. */
export function refuseTerminating(objects: Iterable<StoredObject>): void {
  const terminating = [...objects].filter(({ metadata }) => metadata.deletionTimestamp !== undefined)
  if (terminating.length === 0) return
  const names = terminating.map(nameOf).sort()
  throw new CommandFailure(
    [
      `${someOf(names, MAX_NAMED)} ${names.length > 1 ? 'are' : 'is'} being deleted. Nothing was changed.`,
      ...[...new Set(terminating.flatMap(waysOut))].slice(0, 2 * MAX_NAMED),
      'Repeat the command when the deletion has finished',
    ].join('\n'),
  )
}

function waysOut({ kind, metadata: { name, namespace = name, finalizers = [] } }: StoredObject): string[] {
  const releaseTopics =
    `If no operator is running, remove the finalizers of the Topics in ${namespace}. That keeps their records:\n` +
    `  kubectl get topics.ottla.dev -n ${namespace} -o name | xargs -r kubectl patch -n ${namespace} ${REMOVE_FINALIZERS}`
  switch (kind) {
    case 'Topic':
      return [releaseTopics]
    case 'Namespace':
      return [releaseTopics, `'kubectl describe namespace ${name}' lists what else it waits for.`]
    case 'PersistentVolumeClaim':
      return ['A PVC stays until no pod uses it. For a pod on a lost node, see docs/operate/failures.md.']
    default: {
      const resource = kind === 'Secret' ? 'secret' : `${kind.toLowerCase()}.ottla.dev`
      return finalizers.length === 0
        ? []
        : [
            `If nothing is left to remove the finalizer ${finalizers[0] ?? ''}, run:\n` +
              `  kubectl patch ${resource} ${name} -n ${namespace} ${REMOVE_FINALIZERS}`,
          ]
    }
  }
}
