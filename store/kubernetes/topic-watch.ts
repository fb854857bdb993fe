import type { Watch, WatchEvent } from '../resource-store.ts'
import type { Topic } from '../../crds/topic.ts'

type TopicListener = (event: WatchEvent<'Topic'>) => void

export interface TopicWatchOptions {
  readonly listener: TopicListener
  /** Watches all Topics of a namespace. */
  readonly open: (namespace: string, listener: TopicListener) => Watch
  /** Whether a Topic belongs to the cluster. */
  readonly isShown: (topic: Topic) => boolean
}

/**
 * The Topics of several namespaces, as if they were in one. The first namespace is the cluster's own: its first state is the
 * `sync`; what others have comes when it comes, so that none of them can hold up the cluster.
 */
export class TopicWatch implements Watch {
  readonly #options: TopicWatchOptions
  readonly #watches = new Map<string, Watch>()
  /** All Topics of the namespaces, by uid. */
  readonly #known = new Map<string, Topic>()
  /** The uids of those that the listener knows. */
  readonly #shown = new Set<string>()
  #isSynced = false

  constructor(options: TopicWatchOptions) {
    this.#options = options
  }

  /** Watches these namespaces and no others, and looks again which of their Topics belong to the cluster. */
  follow(namespaces: readonly string[]): void {
    for (const [namespace, watch] of this.#watches) {
      if (namespaces.includes(namespace)) continue
      watch.close()
      this.#watches.delete(namespace)
      for (const topic of [...this.#known.values()]) if (topic.metadata.namespace === namespace) this.#remove(topic)
    }
    for (const [index, namespace] of namespaces.entries()) {
      if (this.#watches.has(namespace)) continue
      this.#watches.set(
        namespace,
        this.#options.open(namespace, (event) => this.#on(event, index === 0)),
      )
    }
    for (const topic of this.#known.values()) {
      if (this.#shown.has(topic.metadata.uid) !== this.#options.isShown(topic)) this.#put(topic)
    }
  }

  close(): void {
    for (const watch of this.#watches.values()) watch.close()
    this.#watches.clear()
  }

  #on(event: WatchEvent<'Topic'>, isOwn: boolean): void {
    if (event.type === 'put') this.#put(event.object)
    else if (event.type === 'delete') this.#remove(event.object)
    else {
      for (const topic of event.items) this.#put(topic)
      if (isOwn) this.#sync()
    }
  }

  #sync(): void {
    this.#isSynced = true
    const items = [...this.#known.values()].filter(this.#options.isShown)
    for (const { metadata } of items) this.#shown.add(metadata.uid)
    this.#options.listener({ type: 'sync', items })
  }

  #put(topic: Topic): void {
    this.#known.set(topic.metadata.uid, topic)
    if (!this.#isSynced) return
    if (!this.#options.isShown(topic)) {
      this.#hide(topic)
      return
    }
    this.#shown.add(topic.metadata.uid)
    this.#options.listener({ type: 'put', object: topic })
  }

  #remove(topic: Topic): void {
    this.#known.delete(topic.metadata.uid)
    this.#hide(topic)
  }

  #hide(topic: Topic): void {
    if (this.#shown.delete(topic.metadata.uid)) this.#options.listener({ type: 'delete', object: topic })
  }
}
