import { forEachConcurrently } from '../../common/for-each-concurrently.ts'
import type { PartitionSlice } from '../../crds/types/partition-slice.ts'
import type { ObjectMeta } from '../../crds/types/resource.ts'
import type { WrittenChanges } from '../../store/entry-changes.ts'
import type { ResourceStore, WatchEvent } from '../../store/resource-store.ts'
import type { EditOutcome, HandoverPace, SliceEdits } from './slice-edits.ts'
import { SliceView } from './slice-view.ts'

/** A slice has appeared, changed or gone. `topicNames` are the topics whose entries differ. */
export type SliceListener = (name: string, slice: PartitionSlice | undefined, topicNames: readonly string[]) => void

const GETS_AT_ONCE = 8
/** Beyond this many outdated slices, and a quarter of all, one list is cheaper than reading each. */
const MAX_GETS = 64

/**
 * The operator's one copy of a cluster's slices (docs/design/replication.md, R7). It follows the watch, and also takes what
 * this process writes or reads, so that work goes on while the watch is late or silent.
 *
 * {@link view} may be stale or incomplete. That is safe for changing an entry, since the patch tests it. A decision that rests on
 * an entry's absence, or that no patch tests, needs {@link read}.
 */
export class SliceCache {
  readonly view = new SliceView()
  readonly #store: ResourceStore
  readonly #listeners: SliceListener[] = []
  readonly #writeListeners: ((written: WrittenChanges) => void)[] = []
  /** Slices whose version came from a request, and has not come from the watch yet. */
  readonly #ahead = new Set<string>()
  #isSynced = false

  constructor(store: ResourceStore) {
    this.#store = store
  }

  subscribe(listener: SliceListener): void {
    this.#listeners.push(listener)
  }

  /** Calls `listener` with the changes of entries that {@link edit} writes. */
  onWritten(listener: (written: WrittenChanges) => void): void {
    this.#writeListeners.push(listener)
  }

  apply(event: WatchEvent<'PartitionSlice'>): void {
    if (event.type === 'sync') {
      this.#isSynced = true
      this.#ahead.clear()
      const items = byName(event.items)
      for (const name of namesIn(this.view, items)) this.#set(name, items.get(name))
      return
    }
    const { name } = event.object.metadata
    if (event.type === 'put' && this.#ahead.has(name) && isNewer(this.view.slice(name), event.object)) return
    this.#ahead.delete(name)
    this.#set(name, event.type === 'put' ? event.object : undefined)
  }

  /** {@link view}, or a consistent read until the watch has begun. Errors: StoreError. */
  async latest(): Promise<SliceView> {
    return this.#isSynced ? this.view : await this.read()
  }

  /**
   * A consistent read: each slice as it was at some time during the call. The result is the caller's own, and does not follow
   * the watch. Only slices whose version differs from the cached one are transferred. Errors: StoreError.
   */
  async read(): Promise<SliceView> {
    const before = byName(this.view.slices())
    const listed = await this.#store.listMetadata?.('PartitionSlice')
    const view = this.view.copy()
    const fresh = listed === undefined ? await this.#listAll(view) : await this.#readOutdated(view, byName(listed))
    for (const [name, slice] of fresh) {
      if (isSameVersion(view.slice(name), slice)) continue
      view.set(name, slice)
      this.#learn(name, before.get(name), slice)
    }
    return view
  }

  /**
   * Applies edits, and reads the slices that refused theirs again. `decidedOn` is the result of {@link read} that births and
   * removals were planned on; it learns the results too. Errors: StoreError.
   */
  async edit(
    edits: SliceEdits,
    { decidedOn, pace }: { readonly decidedOn?: SliceView; readonly pace?: HandoverPace | undefined } = {},
  ): Promise<ReadonlyMap<string, EditOutcome>> {
    const before = new Map([...edits.all()].map(([name]) => [name, this.view.slice(name)]))
    const put = (slice: PartitionSlice): void => {
      decidedOn?.put(slice)
      this.#learn(slice.metadata.name, before.get(slice.metadata.name), slice)
    }
    const slice = (name: string): PartitionSlice | undefined => decidedOn?.slice(name)
    const onWritten = (written: WrittenChanges): void => {
      for (const listener of this.#writeListeners) listener(written)
    }
    const outcomes = await edits.apply(this.#store, { slice, put }, onWritten, pace)
    // Whoever decided on a consistent read makes another.
    if (decidedOn !== undefined) return outcomes
    const refused = [...outcomes.keys()].filter((name) => outcomes.get(name) === 'again')
    for (const [name, found] of await this.#get(refused)) this.#learn(name, before.get(name), found)
    return outcomes
  }

  async #readOutdated(view: SliceView, listed: ReadonlyMap<string, Versioned>): Promise<Slices> {
    const outdated = namesIn(view, listed).filter((name) => !isSameVersion(view.slice(name), listed.get(name)))
    return outdated.length > Math.max(MAX_GETS, listed.size / 4) ? await this.#listAll(view) : await this.#get(outdated)
  }

  async #listAll(view: SliceView): Promise<Slices> {
    const listed = byName(await this.#store.list('PartitionSlice'))
    return new Map(namesIn(view, listed).map((name) => [name, listed.get(name)]))
  }

  async #get(names: readonly string[]): Promise<Slices> {
    const found = new Map<string, PartitionSlice | undefined>()
    await forEachConcurrently(names, GETS_AT_ONCE, async (name) => {
      found.set(name, await this.#store.get('PartitionSlice', { namespace: this.#store.namespace, name }))
    })
    return found
  }

  /**
   * Takes the result of a request that began while the cache had `before`. It replaces that version whatever its generation,
   * which goes back in a restore. It replaces one that arrived meanwhile only if it is newer.
   */
  #learn(name: string, before: PartitionSlice | undefined, found: PartitionSlice | undefined): void {
    const cached = this.view.slice(name)
    if (isSameVersion(cached, found) || (cached !== before && !isNewer(found, cached))) return
    if (found === undefined) this.#ahead.delete(name)
    else this.#ahead.add(name)
    this.#set(name, found)
  }

  #set(name: string, slice: PartitionSlice | undefined): void {
    const topicNames = this.view.set(name, slice)
    for (const listener of this.#listeners) listener(name, slice, topicNames)
  }
}

interface Versioned {
  readonly metadata: ObjectMeta
}

/** By name; undefined for a slice that does not exist. */
type Slices = ReadonlyMap<string, PartitionSlice | undefined>

function byName<T extends Versioned>(objects: Iterable<T>): Map<string, T> {
  return new Map(Array.from(objects, (object) => [object.metadata.name, object]))
}

function namesIn(view: SliceView, listed: ReadonlyMap<string, unknown>): string[] {
  return [...new Set([...byName(view.slices()).keys(), ...listed.keys()])]
}

function isSameVersion(a: Versioned | undefined, b: Versioned | undefined): boolean {
  if (a === undefined || b === undefined) return a === b
  const { uid, resourceVersion, generation } = a.metadata
  return (
    uid === b.metadata.uid && resourceVersion === b.metadata.resourceVersion && generation === b.metadata.generation
  )
}

function isNewer(a: Versioned | undefined, b: Versioned | undefined): boolean {
  if (a === undefined || b === undefined) return false
  return a.metadata.uid === b.metadata.uid && a.metadata.generation > b.metadata.generation
}
