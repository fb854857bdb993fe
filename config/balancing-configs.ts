import { atLeast, between } from './config-def.ts'

export const BALANCING_BROKER_CONFIGS = {
  'ottla.load.report.interval.ms': {
    type: 'int',
    defaultValue: '300000',
    importance: 'low',
    validator: between(1000, 86_400_000),
    update: 'cluster-wide',
    isOfWholeCluster: true,
    documentation:
      'How often brokers report their load, at least, and the operator checks the balance. All waits of automatic balancing are multiples of it.',
  },
  'ottla.move.bytes.per.second': {
    type: 'long',
    defaultValue: '9223372036854775807',
    importance: 'medium',
    validator: atLeast(1),
    update: 'cluster-wide',
    documentation:
      'The rate at which a broker sends, and fetches, the backlog of new replicas, whatever started their move.',
  },
  'ottla.rebalance.bytes.per.second': {
    type: 'long',
    defaultValue: '33554432',
    importance: 'medium',
    validator: atLeast(1),
    update: 'cluster-wide',
    documentation: 'The rate at which a broker sends, and fetches, the backlog of the replicas that a rebalance moves.',
  },
} as const
