/** A thread of a Kafka Streams application, as its heartbeats: it takes and gives up tasks at once, and processes nothing. */
import { waitFor } from '../../common/testing/wait.ts'
import type { Struct } from './edge-values.ts'
import { TIMEOUT_MS, valuesOf, type Session } from './session.ts'

/** Subtopology 0 repartitions the sources, and 1 counts. */
export function countingTopology(prefix: string, sourceTopics: readonly string[]): Struct {
  const name = `${prefix}-counts-repartition`
  const changelog = { name: `${prefix}-counts-changelog`, topicConfigs: [{ key: 'cleanup.policy', value: 'compact' }] }
  return {
    subtopologies: [
      { subtopologyId: '0', sourceTopics, repartitionSinkTopics: [name] },
      { subtopologyId: '1', repartitionSourceTopics: [{ name }], stateChangelogTopics: [changelog] },
    ],
  }
}

export class StreamsMember {
  /** Its next heartbeat. */
  request: Struct
  /** The last value of each response field that is null while unchanged. */
  readonly known: Record<string, unknown> = { activeTasks: [], standbyTasks: [], warmupTasks: [] }
  readonly #session: Session

  constructor(session: Session, groupId: string, topology: Struct, memberId = 'member', fields: Struct = {}) {
    this.#session = session
    const processId = `${memberId}-process`
    this.request = { groupId, memberId, processId, topology, rebalanceTimeoutMs: 60_000, ...this.known, ...fields }
  }

  async heartbeat(fields: Struct = {}): Promise<Struct> {
    const response = await this.#session.require('StreamsGroupHeartbeat', 0, { ...this.request, ...fields })
    for (const [name, value] of Object.entries(response)) if (value !== null) this.known[name] = value
    const { groupId, memberId, userEndpoint } = this.request
    this.request = { ...this.known, groupId, memberId, userEndpoint }
    return response
  }

  leave(): Promise<Struct> {
    return this.heartbeat({ memberEpoch: -1 })
  }

  describeGroup(): Promise<Struct> {
    return this.#session.send('StreamsGroupDescribe', 0, { groupIds: [this.request['groupId']] })
  }
}

/** Sends heartbeats until the group of these members is stable, and none of them has a status. */
export async function settle(members: readonly [StreamsMember, ...StreamsMember[]]): Promise<void> {
  const probe = async (): Promise<true | undefined> => {
    const responses: Struct[] = []
    for (const member of members) responses.push(await member.heartbeat())
    const [state] = valuesOf(await members[0].describeGroup(), /^groupState$/)
    return (state === 'Stable' && valuesOf(responses, /^statusCode$/).length === 0) || undefined
  }
  await waitFor('a stable streams group', 2 * TIMEOUT_MS, probe, 20)
}
