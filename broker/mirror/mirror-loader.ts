/** Wires mirroring into a broker. Its code is loaded once `mirror.version` is finalized. */
import { isMirroringFinalized } from '../../crds/rules/features.ts'
import type { StatusReporter } from '../lifecycle/status-reporter.ts'
import type { SourceNetworks } from '../peers/peer-network.ts'
import { PeerPool, type PeerPoolOptions } from '../peers/peer-pool.ts'
import type { LogManager } from '../storage/log-manager.ts'
import type { MirrorContext } from './mirror-context.ts'
import type { Mirroring } from './mirroring.ts'

export interface MirrorLoaderOptions
  extends Omit<MirrorContext, 'peers' | 'sources' | 'hasSpace'>, Pick<PeerPoolOptions, 'peers' | 'listenerName'> {
  /** Absent: the sources of Mirrors cannot be reached, and nothing is loaded. */
  readonly sources?: SourceNetworks | undefined
  readonly logs: Pick<LogManager, 'volume'>
  /** Producers are refused below this much free space. */
  readonly freeSpaceFloorBytes: number
  readonly onLoadFailure: (error: Error) => void
}

export class MirrorLoader {
  readonly #options: MirrorLoaderOptions
  #loading: Promise<void> | undefined
  #loaded: Mirroring | undefined

  constructor(options: MirrorLoaderOptions) {
    this.#options = options
  }

  get loaded(): Mirroring | undefined {
    return this.#loaded
  }

  /** Resolves when mirroring runs, or at once if the cluster has not had a Mirror yet. */
  async start(status: StatusReporter): Promise<void> {
    const { metadata, onLoadFailure } = this.#options
    const loadIfFinalized = (): void => {
      if (isMirroringFinalized(metadata.cluster)) this.#loading ??= this.#load(status).catch(onLoadFailure)
    }
    loadIfFinalized()
    metadata.subscribe(loadIfFinalized)
    await this.#loading
  }

  /** Nothing is loaded afterwards. */
  async close(): Promise<void> {
    await (this.#loading ??= Promise.resolve())
    this.#loaded?.close()
  }

  async #load(status: StatusReporter): Promise<void> {
    const { sources, logs, freeSpaceFloorBytes } = this.#options
    if (sources === undefined) return
    const { Mirroring } = await import('./mirroring.ts')
    this.#loaded = new Mirroring({
      ...this.#options,
      sources,
      peers: new PeerPool(this.#options, 1),
      // Well before producers are refused.
      hasSpace: () => logs.volume.freeBytes >= 2 * freeSpaceFloorBytes,
    })
    this.#loaded.reportTo(status)
  }
}
