/** The programs that commit offsets while the broker is being killed, and the question what it knows of them. */
import { join } from 'node:path'

import type { Address } from '../bench/wire-client.ts'
import type { InstalledClients } from '../interop/install-clients.ts'
import { LongProcess } from '../../common/testing/process.ts'
import { fetchPositions } from './coordinator.ts'
import type { OffsetLedger, Position } from './offset-ledger.ts'
import { Programs } from './programs.ts'

/** Commits are about this topic, which holds no records. */
export const positionsTopic = { topic: 'crash-positions', partitions: 4, config: {} } as const

const committers = [
  {
    name: 'kafkajs',
    program: 'kafkajs-committer.mjs',
    perSecond: 40,
    groups: ['a', 'b', 'c', 'a-deleted', 'b-deleted'],
  },
  { name: 'librdkafka', program: 'librdkafka-committer.mjs', perSecond: 40, groups: ['a', 'b', 'c', 'd'] },
] as const

export class Committers {
  readonly #ledger: OffsetLedger
  readonly #address: Address
  readonly #programs = new Programs()
  readonly #pongs = new Map<string, () => void>()
  /** Groups being deleted: whether they must have been there. */
  readonly #deleting = new Map<string, boolean>()
  #pings = 0

  constructor(clients: InstalledClients, address: Address, ledger: OffsetLedger, seed: number) {
    this.#ledger = ledger
    this.#address = address
    for (const [index, { name, program, perSecond, groups }] of committers.entries()) {
      const { topic, partitions } = positionsTopic
      const args = [`${address.host}:${address.port}`, topic, partitions, perSecond, seed + index].map(String)
      const names = groups.map((group) => `${name}-${group}`)
      const process = new LongProcess(clients.nativeNode, [join(import.meta.dirname, program), ...args, ...names], {
        env: { OTTLA_E2E_CLIENTS: clients.npmFolder },
        onLine: (line) => this.#read(name, line),
      })
      this.#programs.running.set(`the committer ${name}`, process)
    }
  }

  findDead(): string | undefined {
    return this.#programs.findDead()
  }

  /** Asks the broker for all positions, and compares them with what was acknowledged. */
  async check(): Promise<void> {
    const mark = this.#ledger.mark()
    const positions = await fetchPositions(this.#address, this.#ledger.groups)
    await this.#hearAll()
    this.#ledger.check(mark, (group, partition) => withoutEndOfString(positions.get(group)?.get(partition)))
  }

  /** Ends after the commits under way, and compares for the last time. */
  async finish(timeoutMs: number): Promise<void> {
    await this.#programs.finish(timeoutMs)
    await this.check()
  }

  killAll(): void {
    this.#programs.killAll()
  }

  /** Waits until all lines have been read that programs have printed by now. */
  async #hearAll(): Promise<void> {
    await Promise.all(
      this.#programs.running.values().map(async (process) => {
        if (process.exited !== undefined) return
        const ping = String(this.#pings++)
        const heard = new Promise<void>((resolve) => this.#pongs.set(ping, resolve))
        process.writeLine(`ping ${ping}`)
        await Promise.race([heard, process.exit])
      }),
    )
  }

  #read(name: string, line: string): void {
    const [kind = '', group = '', ...rest] = line.split(' ')
    const [first = 0, offset = 0, code = 0] = rest.map(Number)
    if (kind === 's') this.#ledger.committing(group, first, offset)
    else if (kind === 'a') this.#ledger.committed(group, first, offset)
    else if (kind === 'e') this.#ledger.commitFailed(group, first, offset, code)
    else if (kind === 'd') {
      this.#deleting.set(group, this.#ledger.mustExist(group))
      this.#ledger.deleting(group)
    } else if (kind === 'x') this.#ledger.deleted(group)
    else if (kind === 'f') this.#ledger.deletionFailed(group, first, this.#deleting.get(group) === true)
    else if (kind === 'pong') this.#pongs.get(group)?.()
    else throw new Error(`the committer ${name} said: ${line}`)
  }
}

/** The JavaScript binding of librdkafka sends the zero byte that ends its string as a part of the metadata. */
function withoutEndOfString(position: Position | undefined): Position | undefined {
  return position && { offset: position.offset, metadata: position.metadata?.replace(/\0$/, '') ?? null }
}
