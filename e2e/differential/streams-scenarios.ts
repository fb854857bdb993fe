/** The requests of streams groups. Each case has its own group, and all have one topology, whose topics exist. */
import type { Struct } from './edge-values.ts'
import { NO_MUTATIONS, type Scenario } from './scenario.ts'
import { joinBody, type Session } from './session.ts'
import { settle, StreamsMember } from './streams-member.ts'

/** Each has one partition, so each subtopology has one task. */
const [name, source, repartition, changelog] = ['stream', 'stream-source', 'stream-repartition', 'stream-changelog']
/** Mutations change the first subtopology, so it has every kind of input. */
const TOPOLOGY = {
  epoch: 1,
  subtopologies: [
    {
      subtopologyId: '1',
      sourceTopics: [name],
      repartitionSourceTopics: [{ name: repartition }],
      stateChangelogTopics: [{ name: changelog }],
      copartitionGroups: [{ sourceTopics: [0], repartitionSourceTopics: [0] }],
    },
    { subtopologyId: '0', sourceTopics: [source], repartitionSinkTopics: [repartition] },
  ],
}
const offsets = [{ name, partitions: [{ committedOffset: 2 }] }]
/** A broker would create a topic of this name, which other cases expect to be missing. */
const CREATES_NO_TOPIC = /^(?!.*Topics\.name=(unknown|proto|reserved))/

async function joining(s: Session, groupId: string, memberId?: string): Promise<StreamsMember> {
  for (const topic of [name, source, repartition, changelog]) await s.topic(topic)
  return new StreamsMember(s, groupId, TOPOLOGY, memberId, { userEndpoint: { host: '127.0.0.1', port: 1 } })
}

/** The only member of a new group, once it has its tasks. */
async function member(s: Session, groupId: string): Promise<StreamsMember> {
  const joined = await joining(s, groupId)
  await settle([joined])
  return joined
}

async function commit(s: Session, groupId: string): Promise<Struct> {
  const { topicId } = await s.topic(name)
  return { groupId, topics: offsets.map((topic) => ({ ...topic, topicId })) }
}

const committed = (s: Session, groupId: string): Promise<Struct> => s.send('OffsetFetch', 7, { groupId, topics: null })

/** What a join finds under its group id. */
const earlierGroups: Readonly<Record<string, (s: Session, groupId: string) => Promise<unknown>>> = {
  'empty-classic-group': async (s, id) => s.require('OffsetCommit', 8, await commit(s, id)),
  'active-classic-group': (s, id) => s.stableMember(id),
  rejoin: member,
}

const api = 'StreamsGroupHeartbeat'
const membership: Scenario[] = [
  // The first join makes Ottla finalize the feature.
  { api: 'StreamsGroupDescribe', request: (s, id) => member(s, id).then(() => ({ groupIds: [id] })) },
  { api, only: CREATES_NO_TOPIC, request: async (s, id) => (await joining(s, id)).request },
  {
    api,
    variant: 'member',
    only: /^(?!.groupId|.topology.subtopologies)/,
    request: async (s, id) => {
      const { request } = await member(s, id)
      return { ...request, activeTasks: ['0', '1'].map((subtopologyId) => ({ subtopologyId, partitions: [0] })) }
    },
  },
  {
    api,
    variant: 'second',
    only: /^.(topology\.(epoch|subtopologies\.subtopologyId=dot)|shutdownApplication)/,
    request: async (s, id) => {
      await member(s, id)
      return { ...(await joining(s, id, 'second')).request, processId: 'member-process' }
    },
  },
  {
    api,
    variant: 'promoted-standby',
    only: NO_MUTATIONS,
    request: async (s, id) => {
      const subtopologies = [{ subtopologyId: '0', sourceTopics: [name], stateChangelogTopics: [{ name: changelog }] }]
      const owner = new StreamsMember(s, id, { subtopologies })
      const standby = new StreamsMember(s, id, { subtopologies }, 'standby')
      await settle([owner, standby])
      await owner.leave()
      return standby.request
    },
  },
  ...Object.entries(earlierGroups).map(([variant, create]): Scenario => ({
    api,
    variant,
    only: NO_MUTATIONS,
    request: (s, id) => create(s, id).then(async () => (await joining(s, id)).request),
    effect: committed,
  })),
  {
    api: 'OffsetCommit',
    variant: 'streams-member',
    only: /^.(generationIdOrMemberEpoch|memberId)/,
    request: async (s, id) => {
      const { memberId, memberEpoch } = (await member(s, id)).request
      return { ...(await commit(s, id)), memberId, generationIdOrMemberEpoch: memberEpoch }
    },
    effect: committed,
  },
]

const otherApis: Readonly<Record<string, Scenario['request']>> = {
  JoinGroup: (_, groupId) => joinBody(groupId),
  DescribeGroups: (_, groupId) => ({ groups: [groupId] }),
  ConsumerGroupDescribe: (_, groupId) => ({ groupIds: [groupId] }),
  ConsumerGroupHeartbeat: (_, groupId) => ({
    ...{ groupId, memberId: 'consumer', rebalanceTimeoutMs: 60_000 },
    ...{ subscribedTopicNames: [name], topicPartitions: [] },
  }),
  OffsetCommit: commit,
  OffsetDelete: (_, groupId) => ({ groupId, topics: offsets }),
  DeleteGroups: (_, groupId) => ({ groupsNames: [groupId] }),
}

const administration = Object.entries(otherApis).flatMap(([other, body]) =>
  ['active', 'empty'].map((state): Scenario => ({
    api: other,
    variant: `${state}-streams-group`,
    only: NO_MUTATIONS,
    request: async (s, id) => {
      await s.require('OffsetCommit', 8, await commit(s, id))
      const joined = await member(s, id)
      if (state === 'empty') await joined.leave()
      return await body(s, id)
    },
    effect: committed,
  })),
)

export const streamsScenarios: readonly Scenario[] = [...membership, ...administration]
