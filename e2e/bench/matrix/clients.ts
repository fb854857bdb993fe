/** Kafka's Java client, in one long-lived JVM. */
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import type { KafkaTools } from '../../kafka/tools.ts'
import { LongProcess } from '../../../common/testing/process.ts'
import { type BatchShape, jsonRecords } from '../generator/batches.ts'
import type { Transfer } from '../generator/producer.ts'

export interface ClientLoad extends BatchShape {
  readonly bootstrap: string
  readonly topic: string
  readonly seconds: number
  readonly maxBytes: number
}

/** At least one batch of any client, so that no codec finds a repeated record. */
const PAYLOAD_BYTES = 1024 * 1024
/** The throughput collector leaves the most CPU to the brokers. */
const JVM_FLAGS = ['-Xms512M', '-Xmx512M', '-XX:+UseParallelGC']

export class Clients {
  readonly #tools: KafkaTools
  readonly #directory: string
  #java: LongProcess | undefined
  #onLine: ((line: string) => void) | undefined

  constructor(tools: KafkaTools, directory: string) {
    this.#tools = tools
    this.#directory = directory
  }

  produceWithJava({
    bootstrap,
    topic,
    recordBytes,
    codec,
    batchBytes,
    seconds,
    maxBytes,
  }: ClientLoad): Promise<Transfer> {
    return this.#callJava([
      'produce',
      bootstrap,
      topic,
      this.#payloadFile(recordBytes),
      codec,
      batchBytes,
      seconds,
      maxBytes,
    ])
  }

  consumeWithJava(bootstrap: string, topic: string): Promise<Transfer> {
    return this.#callJava(['consume', bootstrap, topic])
  }

  /** Ends the JVM. The next call starts another. */
  async stop(): Promise<void> {
    await this.#java?.stop(1000)
  }

  async #callJava(command: readonly (string | number)[]): Promise<Transfer> {
    if (this.#java === undefined || this.#java.exited !== undefined) {
      const onLine = (line: string): void => (line.startsWith('{') ? this.#onLine?.(line) : console.error(line))
      this.#java = new LongProcess('java', this.#tools.javaArgs('bench-client', [], JVM_FLAGS), { onLine })
    }
    const java = this.#java
    const response = new Promise<string>((resolve) => (this.#onLine = resolve))
    java.writeLine(command.join('\t'))
    const line = await Promise.race([response, java.exit])
    if (typeof line !== 'string') throw new Error(`the Java client ended: ${java.recentErrors()}`)
    return JSON.parse(line) as Transfer
  }

  #payloadFile(recordBytes: number): string {
    const file = join(this.#directory, `payload-${recordBytes}.txt`)
    const count = Math.ceil(PAYLOAD_BYTES / recordBytes)
    if (!existsSync(file)) writeFileSync(file, `${jsonRecords(count, recordBytes).join('\n')}\n`)
    return file
  }
}
