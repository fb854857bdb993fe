/**
 * Rebuilds the metadata from the brokers' volumes while `ClusterState.spec.recovery` is set (docs/design/recovery.md).
 *
 *  1. Give the recovery an id, for which the brokers report their volumes.
 *  2. Wait for all reports; for a single missing one only for a while, if the others describe it.
 *  3. Read slices, Brokers and Topics, then check that the recovery is still the same. Every change tests what was read, so
 *     an operator that wakes up after another has finished changes nothing.
 *  4. Reset the Brokers, rebuild the entries, create the missing resources.
 *  5. End the recovery, with cluster id and producer ids in the same patch. Delete the reports.
 * Level-based: after a crash or a conflict, the next pass starts again from the reports.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Clock } from '../../../common/clock.ts'
import type { Logger } from '../../../common/logger.ts'
import { pauseEachTurn, type Pause } from '../../../common/pause.ts'
import type { Timers } from '../../../common/timers.ts'
import { recoveredSecurity } from '../../../crds/types/cluster-security.ts'
import {
  clusterStateRef,
  isDrill,
  NO_OWNER,
  restoreSource,
  type ClusterState,
  type ClusterStateSpec,
} from '../../../crds/types/cluster-state.ts'
import { LiveConfig } from '../../../config/live-config.ts'
import type { BrokerConfig } from '../../../config/resolve.ts'
import { recordedDeletions } from '../../../crds/types/deletions.ts'
import { highestLevels } from '../../../crds/rules/features.ts'
import { newRecoveryId, recoveryIdOf } from '../../../crds/rules/recovery.ts'
import { refOf } from '../../../crds/types/resource.ts'
import { topicsByName } from '../../../crds/types/topic.ts'
import type { TopicManifest } from '../../../crds/types/volume-contents.ts'
import { logEntryChanges } from '../../../store/entry-changes.ts'
import type { ResourceStore } from '../../../store/resource-store.ts'
import { movedTo, rebuiltTopic } from '../../planner/rebuild/rebuilt-topic.ts'
import { topicsToRecover } from '../../planner/rebuild/topic-evidence.ts'
import { surveyVolumes, type VolumeSurvey } from '../../planner/rebuild/volume-survey.ts'
import { BrokerFacts } from '../broker-facts.ts'
import type { Notice, Notices } from '../notices.ts'
import type { SliceEdits } from '../slice-edits.ts'
import { SliceView } from '../slice-view.ts'
import type { Outcome } from '../work-queue.ts'
import { createResources, resetBrokers } from './rebuild-resources.ts'
import { rebuildEntries, removeObsoleteEntries } from './rebuild-slices.ts'
import { ReportReader } from './report-reader.ts'

export interface RecoveryControllerOptions {
  readonly store: ResourceStore
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly config: LiveConfig
  readonly notices?: Notices | undefined
}

/** How long the last broker is waited for once the others have reported. */
const LATE_BROKER_WAIT_MS = 30_000
/** Far more ids than a cluster hands out, since a volume without a snapshot does not know the counter. */
const PRODUCER_ID_GAP = 100_000_000_000
/** The gap grows with the time, so that two recoveries from one copy of the volumes hand out different ids (V11). */
const EXTRA_IDS_PER_MS = 1000
const MAX_EXTRA_IDS = 10 * PRODUCER_ID_GAP
const MAX_NAMED_BROKERS = 5
const MAX_WAITING_FOR_LENGTH = 4096

export class RecoveryController {
  readonly #options: RecoveryControllerOptions
  #reader: ReportReader | undefined
  #lateWait: { readonly recoveryId: string; readonly untilMs: number } | undefined

  constructor(options: RecoveryControllerOptions) {
    this.#options = options
  }

  /** Errors: StoreError. */
  async reconcile(): Promise<Outcome> {
    const { store, clock, timers } = this.#options
    // Before the ClusterState, so that the reports of a recovery that begins meanwhile are not deleted.
    const reports = await (store.listMetadata?.('VolumeReport') ?? store.list('VolumeReport'))
    const state = await this.#readState()
    if (state?.spec.recovery === undefined) {
      this.#reader = undefined
      for (const report of reports) await store.delete('VolumeReport', refOf(report))
      return 'done'
    }
    const id = recoveryIdOf(state) ?? newRecoveryId(state)
    if (this.#reader?.recoveryId !== id) this.#reader = new ReportReader(store, id)
    const pause = pauseEachTurn(clock, timers)
    const survey = surveyVolumes(await this.#reader.volumes(reports, restoreSource(state.spec), pause), state.spec)
    if (this.#mayProceed(id, survey)) return await this.#rebuild(id, survey, pause)
    const waitingFor = [...survey.missing.values()]
      .slice(0, MAX_NAMED_BROKERS)
      .join('; ')
      .slice(0, MAX_WAITING_FOR_LENGTH)
    const recovery = { id, waitingFor, brokers: survey.namedBrokerCount }
    if (!isDeepStrictEqual(state.spec.recovery, recovery) || state.spec.brokers !== survey.brokerCount) {
      await this.#writeState(state, { ...state.spec, brokers: survey.brokerCount, recovery })
      this.#options.logger.info({ waitingFor }, 'recovering the metadata from the volumes')
    }
    return 'waiting'
  }

  #mayProceed(recoveryId: string, { missing, isSufficient }: VolumeSurvey): boolean {
    if (!isSufficient) return false
    const nowMs = this.#options.clock.monotonicMs()
    if (this.#lateWait?.recoveryId !== recoveryId) this.#lateWait = { recoveryId, untilMs: nowMs + LATE_BROKER_WAIT_MS }
    return missing.size === 0 || nowMs >= this.#lateWait.untilMs
  }

  async #rebuild(id: string, survey: VolumeSurvey, pause: Pause): Promise<Outcome> {
    const { store, clock } = this.#options
    const { volumes, snapshots, backup } = survey
    const slices = await store.list('PartitionSlice')
    const brokers = new BrokerFacts(await store.list('Broker'))
    const declared = topicsByName(await store.list('Topic'))
    const state = await this.#readState()
    if (state === undefined || recoveryIdOf(state) !== id || state.spec.brokers > survey.brokerCount) return 'again'

    await resetBrokers(store, clock, survey, brokers)
    const spec = recoveredState(state.spec, id, survey, this.#options.clock.wallMs())
    const config = this.#configUnder(spec)
    const topics = await topicsToRecover(survey, slices, [...recordedDeletions(state).keys()], pause)
    const view = new SliceView()
    for (const slice of slices) {
      await pause()
      view.put(slice)
    }
    const facts = {
      volumes,
      defaultMinIsr: config.topic({}).get('min.insync.replicas'),
      isRestore: backup !== undefined,
      isDrill: isDrill(spec),
      declared: new Map([...declared].filter(([, { metadata }]) => metadata.namespace === store.namespace)),
    }
    const sliceNames = new Set(snapshots.flatMap((snapshot) => snapshot.sliceNames))
    if (!(await this.#apply(removeObsoleteEntries(view, topics), view))) return 'retry'
    if (!(await this.#apply(await rebuildEntries(view, topics.values(), sliceNames, facts, pause), view)))
      return 'retry'

    const { retentionDefaults: formerDefaults = {}, backsUpTopics = false } = snapshots[0] ?? {}
    const defaults = { namespace: store.namespace, config, formerDefaults, backsUpTopics }
    const manifests: TopicManifest[] = []
    for (const topic of topics.values()) {
      await pause()
      const manifest = declared.has(topic.name) ? undefined : rebuiltTopic(topic, defaults)
      if (manifest !== undefined) manifests.push(isDrill(spec) ? movedTo(store.namespace, manifest) : manifest)
    }
    const refusals = await createResources(store, manifests, snapshots[0])
    await this.#writeState(state, spec)
    const source = backup
      ? `its backup of ${new Date(backup.snapshot.savedAtMs).toISOString()} in the bucket`
      : `${volumes.size} volumes`
    const summary = `recovered ${topics.size} topics of cluster ${survey.clusterId} from ${source}`
    this.#notify(state, {
      type: 'Normal',
      reason: 'Recovered',
      message: [summary, ...survey.missing.values()].join('; '),
    })
    if (refusals[0] !== undefined) {
      const message = `${refusals.length} resources could not be created; apply them yourself. The first is ${refusals[0]}`
      this.#notify(state, { type: 'Warning', reason: 'ResourcesNotRecovered', message })
    }
    return 'more'
  }

  /** The broker config as it will be once the recovery has ended. */
  #configUnder({ config: dynamicDefault, brokers: brokerCount }: ClusterStateSpec): BrokerConfig {
    const config = new LiveConfig(this.#options.config.current, this.#options.logger)
    config.update({ dynamicDefault, brokerCount })
    return config.current
  }

  async #apply(edits: SliceEdits, view: SliceView): Promise<boolean> {
    const { store, logger } = this.#options
    const outcomes = await edits.apply(store, view, (written) => logEntryChanges(logger, written))
    return [...outcomes.values()].every((outcome) => outcome === 'applied')
  }

  #readState(): Promise<ClusterState | undefined> {
    const { store } = this.#options
    return store.get('ClusterState', clusterStateRef(store.namespace))
  }

  async #writeState(state: ClusterState, spec: ClusterStateSpec): Promise<void> {
    await this.#options.store.patch('ClusterState', refOf(state), [
      { op: 'test', path: '/metadata/resourceVersion', value: state.metadata.resourceVersion },
      { op: 'add', path: '/spec', value: spec },
    ])
  }

  #notify(state: ClusterState, notice: Notice): void {
    const { notices, logger } = this.#options
    if (notices === undefined) logger.warn({ reason: notice.reason }, notice.message)
    else notices.tell(state, notice)
  }
}

function recoveredState(
  { recovery, ...stored }: ClusterStateSpec,
  id: string,
  survey: VolumeSurvey,
  nowMs: number,
): ClusterStateSpec {
  const { clusterId, brokerCount, snapshots, backup } = survey
  const isReadOnly = stored.drillFrom !== undefined || isDrill(stored)
  const ownership = backup
    ? { id, replaces: isReadOnly ? NO_OWNER : backup.ownerId }
    : snapshots.find((each) => each.ownership)?.ownership
  const gap = PRODUCER_ID_GAP + ((Math.floor(nowMs) * EXTRA_IDS_PER_MS) % MAX_EXTRA_IDS)
  const features = highestLevels([stored.features, ...snapshots.map((each) => each.features)])
  return {
    ...stored,
    clusterId,
    brokers: brokerCount,
    config: snapshots[0]?.config ?? stored.config,
    nextProducerId: Math.max(stored.nextProducerId, ...snapshots.map((each) => each.nextProducerId)) + gap,
    ...(snapshots[0]?.security && { security: recoveredSecurity(stored.security, snapshots[0].security) }),
    ...(Object.keys(features).length > 0 && { features }),
    ...(ownership && { ownership }),
    lastRecoveryId: id,
  }
}
