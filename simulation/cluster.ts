/** What a run gives to its parts and drills, and what it asks of a part. */
import type { Admin } from './admin.ts'
import type { BrokerNode, World } from './broker-node.ts'
import type { SimClient } from './client.ts'
import type { Ledger } from './invariants.ts'
import type { OperatorNode } from './operator-node.ts'
import type { Probe } from './probe.ts'
import type { Steps } from './steps.ts'
import type { TopicPlan } from './topic-plan.ts'
import type { Workload } from './workload.ts'

export interface SimCluster {
  readonly world: World
  readonly brokers: readonly BrokerNode[]
  readonly operators: readonly OperatorNode[]
  readonly ledger: Ledger
  readonly probe: Probe
  readonly steps: Steps
  readonly admin: Admin
  readonly workload: Workload
  /** Those of the plain workload. */
  readonly topics: readonly TopicPlan[]
  /** Whether replicas are moved. */
  readonly hasMoves: boolean
  /** Whether the first topic is deleted and created again. */
  readonly hasDeletions: boolean
  /** Whether the oldest records of other topics are deleted. */
  readonly hasTrims: boolean
  readonly newClient: () => SimClient
  readonly hasFailed: () => boolean
  /** The part of that class, if this run has it. */
  readonly part: <Run extends PartRun>(type: new (...parameters: never[]) => Run) => Run | undefined
}

/** One feature's clients and checks in one run. The hooks are called in this order, until an invariant is violated. */
export interface PartRun {
  readonly summary?: string
  /** Starts the random workload, once all parts exist. A drill that brings its own clients has none. */
  startWorkload?(cluster: SimCluster): void
  /** Checks what holds at every moment. */
  look?(): void
  /** The faults have ended. */
  heal?(): void
  /** The cluster is whole again, and the plain producers still write. */
  settle?(steps: Steps): Promise<void>
  /** The plain producers have stopped, and their topics were read whole. */
  finish?(steps: Steps): Promise<void>
}
