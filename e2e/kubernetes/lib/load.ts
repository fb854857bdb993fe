/**
 * Producers and consumers in a pod, whose every record is verified at the end: what was acknowledged is there, once, in order
 * and unchanged. They keep what they were told in the pod, so that it is not lost while the API server, or the way to it, is.
 */
import { Ledger, partitionName } from '../../crash/ledger.ts'
import { readProducerLine, topicArgs } from '../../crash/load.ts'
import { compareLogs } from '../../crash/read-back.ts'
import { waitFor } from '../../../common/testing/wait.ts'
import { ClientPod, toolCommand, type ClientPodOptions } from './clients.ts'
import type { KubernetesCluster } from './cluster.ts'
import { GroupReads } from './group-reads.ts'
import type { Objects } from './objects.ts'

export interface LoadOptions extends Omit<ClientPodOptions, 'command'> {
  /** `host:port` as pods reach it. */
  readonly bootstrap: string
  readonly topics: readonly { readonly topic: string; readonly partitions: number }[]
  /** Of each producer. */
  readonly recordsPerSecond: number
}

/** Something took so long. */
export interface Span {
  /** By the wall clock. */
  readonly beginMs: number
  readonly durationMs: number
}

/** Of 100 ms and more. */
export interface Waits {
  /** For so long nothing was acknowledged to a producer in one of the partitions. */
  readonly pauses: readonly Span[]
  /** So long a record was under way, from its producer to a group of consumers. */
  readonly delays: readonly Span[]
}

const producers = [
  { name: 'idempotent', isIdempotent: true, codec: 'lz4' },
  { name: 'plain', isIdempotent: false, codec: 'none' },
] as const
const FOLLOWER = 'follower'
/** Consumer groups of one member each, by their protocol. */
const GROUPS = ['classic', 'consumer'] as const
const PROGRAMS = [...producers.map(({ name }) => name), FOLLOWER, ...GROUPS]
/** Of the producers: a little more than it takes until others lead, since a producer that asks sooner finds the dead one again. */
const REQUEST_TIMEOUT_MS = 7000
const FOLDER = '/tmp/load'
const FINISH_TIMEOUT_MS = 180_000

export class PodLoad {
  readonly #options: LoadOptions
  readonly #pod: ClientPod

  private constructor(options: LoadOptions, pod: ClientPod) {
    this.#options = options
    this.#pod = pod
  }

  /** Resolves once all producers have had something acknowledged, and all readers something to read. */
  static async start(cluster: KubernetesCluster, objects: Objects, options: LoadOptions): Promise<PodLoad> {
    const { bootstrap, topics, recordsPerSecond } = options
    const programs = producers.map(({ name, isIdempotent, codec }) => {
      const args = [bootstrap, name, String(isIdempotent), codec, String(recordsPerSecond), ...topicArgs(topics)]
      return background(name, toolCommand('crash-producer', args))
    })
    const follower = toolCommand('log-reader', [bootstrap, 'follow', ...topicArgs(topics)])
    const groups = GROUPS.map((protocol) => {
      const args = [bootstrap, `load-${protocol}`, protocol, ...topics.map(({ topic }) => topic)]
      return background(protocol, toolCommand('group-reader', args))
    })
    const readers = [background(FOLLOWER, follower), ...groups]
    const environment = `export REQUEST_TIMEOUT_MS=${REQUEST_TIMEOUT_MS}`
    const script = [`mkdir -p ${FOLDER}`, environment, ...programs, ...readers, 'wait', 'sleep 2147483647']
    const pod = await ClientPod.start(cluster, objects, { ...options, command: ['/bin/sh', '-c', script.join('\n')] })
    const load = new PodLoad(options, pod)
    await waitFor('the first acknowledged records', FINISH_TIMEOUT_MS, () => load.#isUnderWay(), 500)
    return load
  }

  /** Resolves once everybody has got something more from each partition: what nobody has got yet is in no {@link waits}. */
  async untilAllServed(): Promise<void> {
    const partitionCount = this.#options.topics.reduce((sum, { partitions }) => sum + partitions, 0)
    const partitionsServed = `tail -c "+$begin" "$1.lines" | grep "^$2 " | cut -d ' ' -f 2,3 | sort -u | wc -l`
    const script = [
      `cd ${FOLDER}`,
      'served() {',
      '  echo "$1 is to be served by all partitions"',
      '  begin=$(wc -c < "$1.lines")',
      `  until [ "$(${partitionsServed})" = ${partitionCount} ]; do`,
      '    if [ -e "$1.status" ]; then tail -n 40 "$1.errors" >&2; exit 1; fi',
      '    sleep 0.2',
      '  done',
      '}',
      ...producers.map(({ name }) => `served ${name} a`),
      ...GROUPS.map((name) => `served ${name} r`),
    ]
    await this.#pod.exec(['/bin/sh', '-c', script.join('\n')], { timeoutMs: FINISH_TIMEOUT_MS })
  }

  /** All that was noticed so far. */
  async waits(): Promise<Waits> {
    const text = await this.#pod.exec(['/bin/sh', '-c', `grep -h '^[pd] ' ${FOLDER}/*.lines || true`])
    const spans = (line: RegExp): Span[] =>
      [...text.matchAll(line)].map(([, beginMs, durationMs]) => ({
        beginMs: Number(beginMs),
        durationMs: Number(durationMs),
      }))
    return { pauses: spans(/^p \S+ \d+ (\d+) (\d+)$/gm), delays: spans(/^d (\d+) (\d+)$/gm) }
  }

  /** Lets the producers deliver what they have, compares the logs with all that was promised, and throws what is wrong. */
  async finish(): Promise<void> {
    await this.#pod.exec(['touch', `${FOLDER}/stop`])
    for (const name of PROGRAMS) await this.#untilEnded(name)
    const { topics, bootstrap } = this.#options
    const ledger = new Ledger()
    for (const { name, isIdempotent } of producers) {
      ledger.addProducer({ name, isIdempotent, isPersistent: true })
      for (const line of await this.#linesOf(name)) readProducerLine(ledger, name, line)
    }
    for (const line of await this.#linesOf(FOLLOWER)) {
      const [kind, topic = '', partition = '', offset, crc] = line.split(' ')
      if (kind === 'r') ledger.see(partitionName(topic, partition), Number(offset), Number(crc))
    }
    const groups = await Promise.all(GROUPS.map(async (group) => new GroupReads(group, await this.#linesOf(group))))
    const { recordCount } = await compareLogs(
      (args, onLine) => this.#pod.start('log-reader', [bootstrap, ...args], onLine),
      topics,
      ledger,
    )
    console.log(`      ${ledger.acknowledgedCount} records acknowledged, ${recordCount} read back`)
    const violations = [...ledger.violations, ...groups.flatMap((group) => group.violations)]
    if (violations.length === 0) return
    for (const violation of violations.slice(0, 20)) console.log(`violation: ${violation}`)
    throw new Error(`${violations.length} promises are broken, such as: ${violations[0]}`)
  }

  /** Ends all at once. */
  async delete(): Promise<void> {
    await this.#pod.delete()
  }

  async #isUnderWay(): Promise<true | undefined> {
    const files = PROGRAMS.map((name) => `[ -s ${FOLDER}/${name}.lines ]`)
    const answer = await this.#pod.exec(['/bin/sh', '-c', `${files.join(' && ')} && echo yes || echo no`])
    return answer.trim() === 'yes' ? true : undefined
  }

  async #untilEnded(name: string): Promise<void> {
    const readStatus = ['/bin/sh', '-c', `cat ${FOLDER}/${name}.status 2>/dev/null || true`]
    const status = await waitFor(
      `the end of ${name}`,
      FINISH_TIMEOUT_MS,
      async () => (await this.#pod.exec(readStatus)).trim() || undefined,
      500,
    )
    if (status === '0') return
    const errors = await this.#pod.exec(['tail', '-n', '40', `${FOLDER}/${name}.errors`])
    throw new Error(`${name} ended with status ${status}\n${errors}`)
  }

  /** What a program has printed. */
  async #linesOf(name: string): Promise<string[]> {
    return (await this.#pod.exec(['cat', `${FOLDER}/${name}.lines`])).split('\n').slice(0, -1)
  }
}

/** Shell: runs a program that goes on until its input ends, and keeps what it prints and how it ended. */
function background(name: string, command: string): string {
  const file = `${FOLDER}/${name}`
  const input = `while [ ! -e ${FOLDER}/stop ]; do sleep 0.2; done`
  return `( (${input}) | ${command} > ${file}.lines 2> ${file}.errors; echo $? > ${file}.part; mv ${file}.part ${file}.status ) &`
}
