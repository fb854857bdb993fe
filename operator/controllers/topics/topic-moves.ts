import { isReassigned, originOf, targetOf } from '../../../crds/rules/replica-moves.ts'
import type { Topic } from '../../../crds/types/topic.ts'
import {
  ELECT_ANNOTATION,
  electCommandOf,
  REASSIGN_ANNOTATION,
  reassignCommandOf,
  type ReassignCommand,
} from '../../../crds/rules/topic-commands.ts'
import type { EntryChange } from '../../../store/entry-changes.ts'
import { resizeProblem, resizeReplicas, type PlacementLoad } from '../../planner/placement.ts'
import { electPreferred } from '../../planner/preferred-leader.ts'
import { canElectUncleanly, electUncleanly } from '../../planner/recovery.ts'
import { retarget } from '../../planner/reassignment.ts'
import type { BrokerFacts } from '../broker-facts.ts'
import type { LocatedEntry } from '../slice-view.ts'
import type { TopicProblem } from './topic-status.ts'

/**
 * What a topic's commands, a changed number of replicas, and the leave to elect uncleanly mean for its entries. Commands are one-time: each is done once
 * its entries say so, and its annotation goes then. The number of replicas is compared with the one that the entries were
 * last made for, so that partitions that were moved to more or fewer by a command stay as they are.
 */
export interface TopicMoves {
  /** The entry as it is to be, and why; undefined where nothing is to be changed, or can be for now. */
  change(located: LocatedEntry): Pick<EntryChange, 'to' | 'reason'> | undefined
  /** Annotations whose commands are done, or can't be read, with the entries as they are now. */
  doneCommands(entries: readonly LocatedEntry[]): string[]
  /** The partitions that a valid command reassigns, or whose move it cancels. */
  readonly reassigned: readonly number[]
  /** The number of replicas that the entries are made for once they are as {@link change} wants them. */
  readonly replicationFactor: number
  /** Whether every entry has as many replicas as are wanted, or is on its way there. */
  isResized(entries: readonly LocatedEntry[]): boolean
  /** Whether some entry, not yet on its way there, can get as many replicas as are wanted. */
  canResize(entries: readonly LocatedEntry[]): boolean
  /** Why there can't be as many replicas as are wanted. */
  problem(entries: readonly LocatedEntry[]): TopicProblem | undefined
}

/** `allowsUnclean`: `unclean.leader.election.enable` of the topic. */
export function planMoves(
  topic: Topic,
  brokers: BrokerFacts,
  load: () => PlacementLoad,
  allowsUnclean: boolean,
): TopicMoves {
  const { annotations } = topic.metadata
  const asked = reassignCommandOf(annotations)
  // A broker that holds a replica exists: nothing is moved to one that there is not.
  const isKnown = [...(asked?.values() ?? [])].every((ids) => ids?.every((id) => brokers.get(id) !== undefined) ?? true)
  const reassign = isKnown ? asked : undefined
  const elect = electCommandOf(annotations)
  const wanted = topic.spec.replicas
  const isResizing = (topic.status?.replicationFactor ?? wanted) !== wanted
  const epochOf = (brokerId: number): number => brokers.epoch(brokerId)
  const isSized = ({ entry, partition }: LocatedEntry): boolean =>
    !isResizing || isCommanded(reassign, partition) || targetOf(entry).length === wanted
  const problemOf = ({ entry }: LocatedEntry): TopicProblem | undefined =>
    resizeProblem(brokers.placement(), targetOf(entry), wanted)

  return {
    reassigned: [...(reassign?.keys() ?? [])],
    replicationFactor: wanted,
    isResized: (entries) => entries.every(isSized),
    canResize: (entries) => entries.some((each) => !isSized(each) && problemOf(each) === undefined),
    problem(entries) {
      const problems = entries.filter((each) => !isSized(each)).map(problemOf)
      return problems.find((problem) => problem !== undefined)
    },
    change(located) {
      const { key, partition, entry } = located
      const canLead = (brokerId: number): boolean => brokers.canLead(brokerId, key)
      const command = reassign?.get(partition)
      let target = command === null ? originOf(entry) : command
      if (!isSized(located)) {
        const current = { replicas: targetOf(entry), isr: entry.isr }
        target = resizeReplicas(brokers.placement(), load(), current, wanted)
      }
      const moved = target === undefined ? entry : retarget(entry, target, epochOf, canLead)
      // One that has to wait may wait for a leader.
      if (moved !== entry) return { to: moved, reason: moveReason(command) }
      const isElected = elect?.partitions.includes(partition) ?? false
      if (allowsUnclean || (isElected && elect?.type === 'Unclean')) {
        const led = electUncleanly(key, entry, brokers)
        const reason = allowsUnclean ? 'unclean.leader.election.enable is true' : 'an unclean election was requested'
        if (led !== entry) return { to: led, reason }
      }
      const mayGetBack = (brokerId: number): boolean => canLead(brokerId) && !brokers.isDraining(brokerId)
      const to = isElected && elect?.type === 'Preferred' ? electPreferred(entry, mayGetBack) : entry
      return to === entry ? undefined : { to, reason: 'a preferred election was requested' }
    },
    doneCommands(entries) {
      const done: string[] = []
      if (annotations?.[REASSIGN_ANNOTATION] !== undefined && isDone(reassign, entries)) done.push(REASSIGN_ANNOTATION)
      // An election is tried once, an unclean one when the replicas have answered; who asked looks at what came of it.
      const isWaiting =
        elect?.type === 'Unclean' &&
        entries.some(({ key, partition, entry }) => {
          return elect.partitions.includes(partition) && canElectUncleanly(key, entry, brokers)
        })
      if (annotations?.[ELECT_ANNOTATION] !== undefined && !isWaiting) done.push(ELECT_ANNOTATION)
      return done
    },
  }
}

function moveReason(command: readonly number[] | null | undefined): string {
  if (command === undefined) return 'the replication factor changed'
  return command === null ? 'the reassignment was cancelled' : 'a reassignment was requested'
}

function isCommanded(command: ReassignCommand | undefined, partition: number): boolean {
  return command?.has(partition) ?? false
}

/** Whether the entries are on their way to where the command wants them; partitions that do not exist are left out. */
function isDone(command: ReassignCommand | undefined, entries: readonly LocatedEntry[]): boolean {
  if (command === undefined) return true
  return entries.every(({ partition, entry }) => {
    const target = command.get(partition)
    if (target === undefined) return true
    return target === null ? !isReassigned(entry) : target.join() === targetOf(entry).join()
  })
}
