import type { BrokerKind } from '../lib/broker.ts'

/** The configs under which requests are compared. */
export function brokerConfig(kind: BrokerKind): Record<string, string> {
  return {
    'auto.create.topics.enable': 'false',
    'offsets.topic.num.partitions': '1',
    'transaction.state.log.num.partitions': '1',
    'group.initial.rebalance.delay.ms': '0',
    'group.streams.initial.rebalance.delay.ms': '0',
    'group.streams.assignment.interval.ms': '0',
    'group.streams.num.standby.replicas': '1',
    // Kafka otherwise delays writes and computes assignments in the background.
    ...(kind === 'kafka' && {
      'controller.quorum.append.linger.ms': '0',
      'group.coordinator.append.linger.ms': '0',
      'group.consumer.assignment.interval.ms': '0',
      'group.consumer.assignor.offload.enable': 'false',
      'group.share.assignment.interval.ms': '0',
      'group.share.assignor.offload.enable': 'false',
      'group.streams.assignor.offload.enable': 'false',
      'share.coordinator.append.linger.ms': '0',
      'share.coordinator.state.topic.num.partitions': '1',
    }),
  }
}
