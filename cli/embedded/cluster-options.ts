/** Checks the options of `startCluster`, which may come from untyped code, and adds the defaults for tests. Pure. */
import { inspect } from 'node:util'
import type { InitialTopic } from '../../broker/lifecycle/create-initial-topics.ts'
import { checkStaticConfig, listProblems } from '../../config/static-config.ts'
import { UsageError } from '../shared/errors.ts'

export interface CheckedOptions {
  readonly brokers: number
  readonly topics: readonly InitialTopic[]
  readonly config: Readonly<Record<string, string>>
}

const TEST_DEFAULTS = {
  'group.initial.rebalance.delay.ms': '0',
  'offsets.topic.num.partitions': '3',
  'transaction.state.log.num.partitions': '3',
  // Leaders move only when the test moves them.
  'auto.leader.rebalance.enable': 'false',
  // The journal is preallocated, and a laptop's disk may be nearly full.
  'ottla.journal.bytes': '0',
  'ottla.disk.free.bytes.min': String(8 * 1024 * 1024),
}

/** Errors: {@link UsageError}. The broker checks the topics' names, sizes and configs when it creates them. */
export function checkOptions(options: unknown = {}): CheckedOptions {
  const { brokers = 1, topics = [], config } = fieldsOf('the options', options, ['brokers', 'topics', 'config'])
  if (brokers !== 1 && brokers !== 3) throw invalid('brokers', '1 or 3', brokers)
  if (!Array.isArray(topics)) throw invalid('topics', 'an array', topics)
  const checked = checkStaticConfig({ ...TEST_DEFAULTS, ...configOf('config', config) })
  // `ottla start` warns of those that it ignores, but a library has nowhere to.
  const problems = [
    ...checked.problems.map(({ message }) => message),
    ...checked.ignored.map(({ name, reason }) => `${name} would have no effect: ${reason}`),
  ]
  if (problems.length > 0) throw new UsageError(listProblems(problems, '; '))
  return { brokers, topics: Array.from(topics, topicOf), config: checked.config }
}

export function invalid(what: string, expected: string, value: unknown): UsageError {
  return new UsageError(`${what} must be ${expected}, not ${inspect(value, { depth: 0, maxStringLength: 100 })}`)
}

function topicOf(topic: unknown, index: number): InitialTopic {
  const path = `topics[${index}]`
  const keys = ['name', 'partitions', 'replicationFactor', 'config']
  const { name, partitions, replicationFactor, config } = fieldsOf(
    path,
    typeof topic === 'string' ? { name: topic } : topic,
    keys,
  )
  if (typeof name !== 'string') throw invalid(`${path}.name`, 'a string', name)
  return {
    name,
    partitions: countOf(`${path}.partitions`, partitions),
    replicationFactor: countOf(`${path}.replicationFactor`, replicationFactor),
    assignments: undefined,
    configs: configOf(`${path}.config`, config),
  }
}

/** -1: the broker's default. */
function countOf(path: string, value: unknown): number {
  if (value === undefined) return -1
  if (typeof value !== 'number' || !Number.isInteger(value) || value < 1)
    throw invalid(path, 'a positive integer', value)
  return value
}

function configOf(path: string, config: unknown = {}): Record<string, string> {
  return Object.fromEntries(
    Object.entries(fieldsOf(path, config)).map(([name, value]) => {
      if (typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean')
        return [name, String(value)]
      throw invalid(`${path}['${name}']`, 'a string, number or boolean', value)
    }),
  )
}

function fieldsOf(path: string, value: unknown, knownKeys?: readonly string[]): Record<string, unknown> {
  if (typeof value !== 'object' || value === null || Symbol.iterator in value) throw invalid(path, 'an object', value)
  const unknown = knownKeys && Object.keys(value).find((key) => !knownKeys.includes(key))
  if (knownKeys && unknown !== undefined)
    throw new UsageError(`unknown key '${unknown}' in ${path} (known keys: ${knownKeys.join(', ')})`)
  return value as Record<string, unknown>
}
