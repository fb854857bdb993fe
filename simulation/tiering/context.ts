/** What the clients, drills and checks of a tiered run share. */
import type { BrokerNode, World } from '../broker-node.ts'
import type { SimClient } from '../client.ts'
import type { Ledger } from '../invariants.ts'
import type { Probe } from '../probe.ts'
import type { SimBucket } from './bucket.ts'

export interface TieredCluster {
  readonly world: World
  readonly bucket: SimBucket
  readonly brokers: readonly BrokerNode[]
  readonly ledger: Ledger
  readonly probe: Probe
  readonly newClient: () => SimClient
}
