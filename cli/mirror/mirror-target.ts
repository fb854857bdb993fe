import type { MirroredTopicView, MirrorsView, MirrorView } from '../../broker/web/api/mirrors.ts'
import type { Promotion } from '../../crds/types/mirror.ts'
import { UsageError } from '../shared/errors.ts'

/** By topic: its new entry in `promote`, or null to remove it. */
export type PromotionChanges = ReadonlyMap<string, Promotion | null>

/** The Mirrors of one cluster. Errors: UsageError, CommandFailure. */
export interface MirrorTarget {
  /** On Kubernetes, `orphanedCopies` costs a list of all Topics, so it has to be asked for. */
  read(options?: { readonly withOrphans: boolean }): Promise<MirrorsView>
  changePromotions(mirrorName: string, changes: PromotionChanges): Promise<void>
}

export function findMirror({ mirrors }: MirrorsView, name: string): MirrorView {
  const found = mirrors.find((mirror) => mirror.name === name)
  if (found !== undefined) return found
  const others = mirrors.map((mirror) => mirror.name).join(', ')
  throw new UsageError(`there is no Mirror '${name}'${others === '' ? '' : `, only ${others}`}`)
}

/** Also those that are not copied. */
export function allTopics({ name, topics, hasHiddenTopics }: MirrorView): readonly MirroredTopicView[] {
  if (hasHiddenTopics)
    throw new UsageError(
      `the Mirror ${name} has topics that you may not describe: name the topics, or use another login`,
    )
  return topics
}

export function chosenTopics(mirror: MirrorView, names: readonly string[] | 'all'): MirroredTopicView[] {
  const { name, topics } = mirror
  if (names === 'all') {
    const copied = allTopics(mirror).filter(({ state }) => state !== 'NotCopied')
    if (copied.length === 0) throw new UsageError(`the Mirror ${name} has copied no topic (see ottla mirror status)`)
    return copied
  }
  return [...new Set(names)].map((wanted) => {
    const found = topics.find((topic) => topic.name === wanted)
    if (found === undefined)
      throw new UsageError(`the Mirror ${name} has no topic '${wanted}' (see ottla mirror status)`)
    return found
  })
}
