import assert from 'node:assert/strict'
import type { Broker, ReplicaLogEnd } from '../../../crds/types/broker.ts'
import { NO_LEADER, type PartitionEntry } from '../../../crds/types/partition-slice.ts'
import type { Topic } from '../../../crds/types/topic.ts'
import { ELECT_ANNOTATION, electText, REASSIGN_ANNOTATION, reassignText } from '../../../crds/rules/topic-commands.ts'
import { loadOf } from '../../planner/placement.ts'
import { BrokerFacts } from '../broker-facts.ts'
import { planMoves } from './topic-moves.ts'

const metadata = {
  namespace: 'default',
  uid: 'u',
  resourceVersion: '1',
  generation: 1,
  creationTimestamp: '2026-01-01T00:00:00Z',
}

/** On its way from broker 0, which has lost its disk, to broker 1. */
const entry: PartitionEntry = {
  topicId: 'topic',
  replicas: [1, 0],
  brokerEpochs: [11, 10],
  addingReplicas: [1],
  removingReplicas: [0],
  leader: NO_LEADER,
  leaderEpoch: 4,
  isr: [],
  elr: [],
  minIsr: 1,
  partitionEpoch: 7,
}

function brokerOf(brokerId: number, endOffset: number): Broker {
  const end: ReplicaLogEnd = {
    topicId: entry.topicId,
    leaderEpoch: entry.leaderEpoch,
    lastEpoch: endOffset === 0 ? -1 : 3,
    endOffset,
    highWatermark: endOffset,
  }
  const brokerEpoch = 10 + brokerId
  return {
    apiVersion: 'ottla.dev/v1alpha1',
    kind: 'Broker',
    metadata: { ...metadata, name: `broker-${brokerId}` },
    spec: { brokerId },
    status: {
      incarnation: 'i',
      acknowledged: { incarnation: 'i', brokerEpoch },
      logEnds: { brokerEpoch, partitions: { 't-0': end } },
    },
  }
}

describe('the moves of a topic', () => {
  it('let a partition be led again where one can not be taken back before that', () => {
    const annotations = {
      [REASSIGN_ANNOTATION]: reassignText(new Map([[0, null]])),
      [ELECT_ANNOTATION]: electText({ type: 'Unclean', partitions: [0] }),
    }
    const topic: Topic = {
      apiVersion: 'ottla.dev/v1alpha1',
      kind: 'Topic',
      metadata: { ...metadata, name: 't', annotations },
      spec: { partitions: 1, replicas: 1, config: {} },
    }
    const brokers = new BrokerFacts([brokerOf(0, 0), brokerOf(1, 50)])
    const moves = planMoves(topic, brokers, () => loadOf([]), false)
    const { leader, isr } = moves.change({ key: 't-0', partition: 0, slice: 's', entry })?.to ?? entry
    assert.deepEqual([leader, isr], [1, [1]])
  })
})
