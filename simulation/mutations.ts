/** Every deliberate bug that the simulator has to find. */
import { BACKUP_MUTATIONS } from './backup/mutations.ts'
import { CORE_MUTATIONS } from './core/mutations.ts'
import { DAMAGE_MUTATIONS } from './damage/mutations.ts'
import { DELETION_MUTATIONS } from './deletion-mutations.ts'
import { GROUP_MUTATIONS } from './groups/mutations.ts'
import { JOURNAL_MUTATIONS } from './journal-mutations.ts'
import { LIVENESS_MUTATIONS } from './liveness-mutations.ts'
import { MIRRORING_MUTATIONS } from './mirroring/mutations.ts'
import { PRODUCER_MUTATIONS } from './producers/mutations.ts'
import { BUCKET_MUTATIONS } from './recovery/bucket-mutations.ts'
import { SHARE_MUTATIONS } from './share/mutations.ts'
import { STREAMS_MUTATIONS } from './streams/mutations.ts'
import { TIERING_MUTATIONS } from './tiering/mutations.ts'
import { TOPIC_MUTATIONS } from './topics/mutations.ts'
import { TRANSACTION_MUTATIONS } from './transactions/mutations.ts'
import { WATCH_MUTATIONS } from './watch-mutations.ts'
import type { Mutation } from './mutation.ts'

export const MUTATIONS: readonly Mutation[] = [
  ...BACKUP_MUTATIONS,
  ...CORE_MUTATIONS,
  ...DAMAGE_MUTATIONS,
  ...DELETION_MUTATIONS,
  ...GROUP_MUTATIONS,
  ...JOURNAL_MUTATIONS,
  ...LIVENESS_MUTATIONS,
  ...MIRRORING_MUTATIONS,
  ...PRODUCER_MUTATIONS,
  ...BUCKET_MUTATIONS,
  ...SHARE_MUTATIONS,
  ...STREAMS_MUTATIONS,
  ...TIERING_MUTATIONS,
  ...TOPIC_MUTATIONS,
  ...TRANSACTION_MUTATIONS,
  ...WATCH_MUTATIONS,
]
