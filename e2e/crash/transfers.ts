/** The transactional workload of the crash and robustness suites: one TransferLoad.java per transaction protocol. */
import { JAVA_CLIENTS, type JavaClients } from '../kafka/java-clients.ts'
import { LongProcess } from '../../common/testing/process.ts'
import { waitFor } from '../../common/testing/wait.ts'
import type { CrashTopic } from './load.ts'
import { TransferLedger } from './transfer-ledger.ts'

export const transfersTopic: CrashTopic = {
  topic: 'crash-transfers',
  partitions: 3,
  config: { 'segment.bytes': '1048576' },
}

/** Above the writers' `max.block.ms`: a Java producer that is fenced during a call may notice only when that call times out. */
const TIMEOUT_MS = 150_000

interface Writer {
  readonly name: string
  readonly ledger: TransferLedger
  readonly process: LongProcess
}

export class Transfers {
  /** Filled by {@link finish}. */
  violations: readonly string[] = []
  readonly #writers: readonly Writer[]

  constructor(javaClients: JavaClients, bootstrap: string, seed: number) {
    this.#writers = JAVA_CLIENTS.map((version, index) => {
      const name = `transfers-${version}`
      const ledger = new TransferLedger(name)
      const args = [bootstrap, transfersTopic.topic, transfersTopic.partitions, name, seed + index].map(String)
      const onLine = (line: string): void => ledger.addLine(line)
      return { name, ledger, process: new LongProcess('java', javaClients[version]('transfer-load', args), { onLine }) }
    })
  }

  /** Waits until each writer has committed another transfer. */
  async waitForCommits(): Promise<void> {
    for (const writer of this.#writers) {
      const { counts } = writer.ledger
      const before = counts.committed
      await waitForWriter(writer, 'commit again', () => counts.committed > before)
    }
  }

  async finish(): Promise<void> {
    await this.waitForCommits()
    for (const { process } of this.#writers) process.closeInput()
    for (const writer of this.#writers) {
      await waitForWriter(writer, 'read up to the high watermarks', () => writer.process.exited?.code === 0)
    }
    this.violations = this.#writers.flatMap(({ ledger }) => ledger.check())
  }

  killAll(): void {
    for (const { process } of this.#writers) process.signal('SIGKILL')
  }

  describe(): string {
    return this.#writers.map(({ name, ledger }) => `${name}: ${JSON.stringify(ledger.counts)}`).join('\n')
  }
}

async function waitForWriter({ name, process }: Writer, action: string, isDone: () => boolean): Promise<void> {
  const deadlineMs = performance.now() + TIMEOUT_MS
  await waitFor(name, Infinity, () => {
    if (isDone()) return true
    if (process.exited === undefined && performance.now() < deadlineMs) return undefined
    throw new Error(
      `${name} did not ${action}: ${JSON.stringify(process.exited ?? 'timed out')}\n${process.recentErrors()}`,
    )
  })
}
