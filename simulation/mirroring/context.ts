/** What the clients, drills and checks of a mirroring run share. */
import type { BrokerNode, World } from '../broker-node.ts'
import type { SimClient } from '../client.ts'
import type { Ledger } from '../invariants.ts'
import type { OperatorNode } from '../operator-node.ts'
import type { Probe } from '../probe.ts'
import type { SourceKafka } from './source-kafka.ts'

/** Commits only on the source. */
export const FOLLOWING_GROUP = 'mirrored-following'
/** Commits on the source, and at some point on the destination too. */
export const MOVING_GROUP = 'mirrored-moving'

export interface MirroredCluster {
  readonly world: World
  readonly brokers: readonly BrokerNode[]
  readonly operators: readonly OperatorNode[]
  readonly ledger: Ledger
  readonly probe: Probe
  readonly source: SourceKafka
  readonly newClient: () => SimClient
}
