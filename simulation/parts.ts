/** The features that a run can have beside its plain producers and consumers. Each name is also a flag of `npm run simulate`. */
import type { Random } from '../common/random.ts'
import { BalancingRun, drawBalancingConfigs } from './balancing-run.ts'
import type { PartRun, SimCluster } from './cluster.ts'
import { DamageRun } from './damage/damage-run.ts'
import { GROUP_BROKER_CONFIGS } from './groups/application.ts'
import { GroupsRun } from './groups/groups-run.ts'
import { MirroringRun } from './mirroring/mirroring-run.ts'
import { Mixing } from './mixing.ts'
import { ProducersRun } from './producers/producers-run.ts'
import { SHARE_BROKER_CONFIGS } from './share/context.ts'
import { ShareRun } from './share/share-run.ts'
import { STREAMS_BROKER_CONFIGS } from './streams/application.ts'
import { StreamsRun } from './streams/streams-run.ts'
import { drawBrokerConfigs } from './tiering/plan.ts'
import { TieringRun } from './tiering/tiering-run.ts'
import { TransactionRun } from './transactions/transaction-run.ts'

export interface Part {
  readonly Run: new (cluster: SimCluster) => PartRun
  /** Whether a seed has it without being asked. `brokers` is set if the seed does not choose their number. */
  readonly isDrawn: (seed: number, brokers: number | undefined) => boolean
  readonly brokerConfigs?: (random: Random) => Readonly<Record<string, string>>
  /** The parts that come with it. */
  readonly needs?: readonly string[]
  /** Whether its invariants hold when the store goes back to a backup. */
  readonly survivesRestores?: boolean
}

/** In the order in which they finish: writers, then readers, then what waits for quiet. */
const PARTS = {
  transactions: { Run: TransactionRun, isDrawn: (seed) => seed % 3 === 0 },
  sequences: { Run: ProducersRun, isDrawn: (seed) => seed % 5 === 1 },
  mirrored: { Run: MirroringRun, isDrawn: (seed) => Math.floor(seed / 4) % 4 === 2 },
  mixed: { Run: Mixing, isDrawn: (seed) => seed % 27 === 0, needs: ['transactions', 'mirrored', 'shares', 'tiered'] },
  shares: { Run: ShareRun, isDrawn: (seed) => seed % 16 >= 13, brokerConfigs: () => SHARE_BROKER_CONFIGS },
  streams: { Run: StreamsRun, isDrawn: (seed) => seed % 7 === 5, brokerConfigs: () => STREAMS_BROKER_CONFIGS },
  groups: { Run: GroupsRun, isDrawn: (seed) => seed % 7 === 2, brokerConfigs: () => GROUP_BROKER_CONFIGS },
  damaged: { Run: DamageRun, isDrawn: (seed) => seed % 11 === 7 },
  tiered: {
    Run: TieringRun,
    isDrawn: (seed) => seed % 4 === 3,
    brokerConfigs: drawBrokerConfigs,
    survivesRestores: true,
  },
  balanced: {
    Run: BalancingRun,
    isDrawn: (seed, brokers) => seed % 32 === 17 && brokers === undefined,
    brokerConfigs: drawBalancingConfigs,
  },
} satisfies Record<string, Part>

export type PartName = keyof typeof PARTS
export const PART_NAMES = Object.keys(PARTS) as PartName[]

const partOf = (name: PartName): Part => PARTS[name]

export function drawParts(seed: number, brokers?: number, hasRestores = false): PartName[] {
  return PART_NAMES.filter(
    (name) => partOf(name).isDrawn(seed, brokers) && (!hasRestores || partOf(name).survivesRestores === true),
  )
}

/** The named parts and those that they need, in order. */
export function resolveParts(names: readonly PartName[]): ReadonlyMap<PartName, Part> {
  const wanted = new Set(names.flatMap((name) => [name, ...(partOf(name).needs ?? [])]))
  return new Map(PART_NAMES.filter((name) => wanted.has(name)).map((name) => [name, partOf(name)]))
}
