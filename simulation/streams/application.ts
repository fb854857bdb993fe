/** The simulated streams application: a stateless subtopology that repartitions its input for a stateful one. */

export const GROUP_ID = 'streams-app'
export const INPUT = 'streams-input'
export const PARTITIONS = 3
export const HEARTBEAT_MS = 500
export const REBALANCE_TIMEOUT_MS = 4000

/** Sessions run out several times within a run. */
export const STREAMS_BROKER_CONFIGS = {
  'group.streams.min.heartbeat.interval.ms': String(HEARTBEAT_MS),
  'group.streams.heartbeat.interval.ms': String(HEARTBEAT_MS),
  'group.streams.min.session.timeout.ms': '5000',
  'group.streams.session.timeout.ms': '5000',
  'group.streams.num.standby.replicas': '1',
}

const REPARTITION = `${GROUP_ID}-repartition`

export const TOPOLOGY = {
  subtopologies: [
    { subtopologyId: '0', sourceTopics: [INPUT], repartitionSinkTopics: [REPARTITION] },
    {
      subtopologyId: '1',
      repartitionSourceTopics: [{ name: REPARTITION }],
      stateChangelogTopics: [{ name: `${GROUP_ID}-changelog` }],
    },
  ],
}

export type Role = 'active' | 'standby'

export interface Task {
  readonly name: string
  readonly subtopologyId: string
  readonly partition: number
  /** The topic that it consumes. */
  readonly topicName: string
  readonly isStateful: boolean
}

export const TASKS: readonly Task[] = [INPUT, REPARTITION].flatMap((topicName, index) =>
  Array.from({ length: PARTITIONS }, (_, partition) => ({
    name: `${index}_${partition}`,
    subtopologyId: String(index),
    partition,
    topicName,
    isStateful: topicName === REPARTITION,
  })),
)
