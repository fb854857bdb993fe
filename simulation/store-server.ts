/** The metadata store of a simulation: one LocalStore in a process of its own, on a disk of its own. */
import { silentLogger } from '../common/logger.ts'
import type { Random } from '../common/random.ts'
import { MemoryDisk } from '../common/testing/memory-disk.ts'
import { openLocalStore, type LocalStore } from '../store/local/local-store.ts'
import type { Scheduler } from './scheduler.ts'
import { SimProcess } from './sim-process.ts'
import type { Trace } from './trace.ts'

const FOLDER = '/metadata'

export class StoreServer {
  readonly scheduler: Scheduler
  readonly #trace: Trace
  readonly #random: Random
  readonly #openListeners = new Set<(store: LocalStore) => void>()
  #disk: MemoryDisk
  #process: SimProcess
  #starts = 0
  #backup: MemoryDisk | undefined
  /** How often it went back to a backup: what was on its way to it before does not reach it after. */
  restoreCount = 0
  /** Undefined while it is down. */
  current: LocalStore | undefined

  constructor(scheduler: Scheduler, trace: Trace, random: Random) {
    this.scheduler = scheduler
    this.#trace = trace
    this.#random = random
    this.#process = this.#newProcess()
    this.#disk = new MemoryDisk({ folders: ['/'], defer: this.#defer() })
  }

  get process(): SimProcess {
    return this.#process
  }

  /** Calls `listener` with the store after each start. */
  onOpen(listener: (store: LocalStore) => void): () => void {
    this.#openListeners.add(listener)
    return () => this.#openListeners.delete(listener)
  }

  async start(): Promise<void> {
    const process = this.#process
    const store = await openLocalStore({
      disk: this.#disk,
      folder: FOLDER,
      clock: process,
      random: this.#random,
      logger: silentLogger,
      rotateBytes: 64 * 1024,
    })
    if (process.isDead) return
    this.current = store
    this.#trace.add('store', 'open')
    for (const listener of [...this.#openListeners]) listener(store)
  }

  /** Ends it, with the machine or without; it is to be started again. */
  crash(losesPower: boolean): void {
    this.#trace.add('store', losesPower ? 'loses power' : 'is killed')
    this.current = undefined
    this.#process.kill()
    this.#process = this.#newProcess()
    const defer = this.#defer()
    this.#disk = losesPower ? this.#disk.powerLoss(this.#random, { defer }) : this.#disk.kill({ defer })
  }

  get hasBackup(): boolean {
    return this.#backup !== undefined
  }

  /** Keeps what it holds now for {@link restore}. */
  backUp(): MemoryDisk {
    this.#trace.add('store', 'is backed up')
    return (this.#backup = this.#disk.copy())
  }

  /** Ends it, and starts it with what the backup holds. */
  async restore(backup = this.#backup): Promise<void> {
    if (backup === undefined) throw new Error('there is no backup')
    this.crash(false)
    this.#trace.add('store', 'goes back to the backup')
    this.restoreCount++
    this.#disk = backup.copy({ defer: this.#defer() })
    await this.start()
  }

  /** Ends it, and starts it empty. */
  async wipe(): Promise<void> {
    this.crash(false)
    this.#trace.add('store', 'loses everything')
    this.restoreCount++
    this.#disk = new MemoryDisk({ folders: ['/'], defer: this.#defer() })
    await this.start()
  }

  #newProcess(): SimProcess {
    return new SimProcess(`store#${this.#starts++}`, this.scheduler, this.#trace)
  }

  #defer(): (run: () => void) => void {
    const process = this.#process
    return (run) => process.schedule(0.02 + 0.1 * this.#random.next(), run)
  }
}
