/** Wires share delivery into a broker. Its code is loaded with the first share request, or for pending dead letters. */
import { VISIBLE_TIMEOUT_MS } from '../admin/admin-outcome.ts'
import type { TopicAdmin } from '../admin/topic-admin.ts'
import type { AccessControl } from '../security/access-control.ts'
import { ANONYMOUS } from '../security/identity.ts'
import type { ShareManager, ShareManagerOptions } from './share-manager.ts'

export interface ShareLoaderOptions extends Omit<ShareManagerOptions, 'mayWrite' | 'createTopic'> {
  readonly topics: Pick<TopicAdmin, 'createTopics'>
  /** Undefined without security. */
  readonly access: AccessControl | undefined
}

export class ShareLoader {
  readonly #options: ShareLoaderOptions
  #loading: Promise<ShareManager> | undefined
  #loaded: ShareManager | undefined

  constructor(options: ShareLoaderOptions) {
    this.#options = options
  }

  get loaded(): ShareManager | undefined {
    return this.#loaded
  }

  load(): Promise<ShareManager> {
    return (this.#loading ??= this.#load())
  }

  async close(): Promise<void> {
    const shares = await this.#loading
    shares?.close()
  }

  async #load(): Promise<ShareManager> {
    const { ShareManager } = await import('./share-manager.ts')
    const { access } = this.#options
    this.#loaded = new ShareManager({
      ...this.#options,
      mayWrite:
        access &&
        (({ alias, ...writer }, topicName) =>
          access
            .of({ ...ANONYMOUS, ...writer, alias: alias ?? undefined }, 'ShareAcknowledge')
            .allows('Write', 'Topic', topicName)),
      createTopic: (name, configs) => this.#createTopic(name, configs),
    })
    return this.#loaded
  }

  async #createTopic(name: string, configs: Readonly<Record<string, string>>): Promise<string | undefined> {
    const topic = { name, partitions: -1, replicationFactor: -1, assignments: undefined, configs, isAutoCreation: true }
    const options = { timeoutMs: VISIBLE_TIMEOUT_MS, isValidateOnly: false }
    const [outcome] = await this.#options.topics.createTopics([topic], options)
    return outcome?.errorMessage ?? undefined
  }
}
