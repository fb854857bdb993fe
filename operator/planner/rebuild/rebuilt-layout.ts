/** Which slices the recovered entries go to. Snapshots have the slices' names, and the replicas show what was in each. Pure. */
import { MAX_ENTRIES_PER_SLICE } from '../../../crds/types/partition-slice.ts'
import type { KeyedEntry } from '../placement.ts'
import { sliceName } from '../slice-packing.ts'

/**
 * Lays out the entries of one preferred leader in its empty slices, by name. Each set of brokers gets slices of its own, as far as
 * the leader's former slices suffice. The rarest sets share the first ones.
 */
export function rebuiltSlices(
  leader: number,
  entries: readonly KeyedEntry[],
  formerNames: ReadonlySet<string>,
  isEmpty: (name: string) => boolean,
): Map<string, KeyedEntry[]> {
  const former = [...formerNames].filter((name) => name.startsWith(sliceName(leader, 0).slice(0, -1)) && isEmpty(name))
  const named = new Map<string, KeyedEntry[]>()
  let ordinal = 0
  for (const slice of packed(entries, former.length).toReversed()) {
    while (!isEmpty(sliceName(leader, ordinal))) ordinal++
    named.set(sliceName(leader, ordinal++), slice)
  }
  return named
}

function packed(entries: readonly KeyedEntry[], sliceCount: number): KeyedEntry[][] {
  const chunks: KeyedEntry[][] = []
  for (const group of Map.groupBy(entries, ([, { replicas }]) => replicas.toSorted((a, b) => a - b).join()).values()) {
    while (group.length > 0) chunks.push(group.splice(0, MAX_ENTRIES_PER_SLICE))
  }
  const slices: KeyedEntry[][] = []
  let spare = sliceCount * MAX_ENTRIES_PER_SLICE - entries.length
  for (const chunk of chunks.sort((a, b) => b.length - a.length)) {
    const last = slices.at(-1)
    const room = last === undefined ? 0 : MAX_ENTRIES_PER_SLICE - last.length
    if (room <= spare) spare -= room
    else last?.push(...chunk.splice(0, room))
    if (chunk.length > 0) slices.push(chunk)
  }
  return slices
}
