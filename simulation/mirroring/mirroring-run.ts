/** The mirroring part of a run: a drill or the random workload, and the checks after it. */
// Brokers import it lazily, which must take no real time while simulated time goes on.
import '../../broker/mirror/mirroring.ts'
import { randomInt } from '../../common/random.ts'
import { QUIET_MS } from '../../crds/types/mirror.ts'
import type { PartRun, SimCluster } from '../cluster.ts'
import type { Steps } from '../steps.ts'
import { TieringRun } from '../tiering/tiering-run.ts'
import type { TopicPlan } from '../topic-plan.ts'
import { audit } from './audit.ts'
import { FOLLOWING_GROUP, type MirroredCluster } from './context.ts'
import { NOTHING_LEFT_BEHIND, type Copy } from './copy.ts'
import { Destination } from './destination.ts'
import { runMirroringDrill, type MirroringDrill } from './drills.ts'
import { MirrorFaults } from './faults.ts'
import { SourceKafka } from './source-kafka.ts'
import { SourceWorkload } from './source-workload.ts'

export class MirroringRun implements PartRun {
  /** Called for each topic that the Mirror creates. */
  onTopic: ((name: string) => void) | undefined
  readonly #destination: Destination
  readonly #cluster: MirroredCluster
  readonly #steps: Steps
  readonly #workloads: SourceWorkload[] = []
  readonly #faults: MirrorFaults
  #isFinishing = false

  constructor(cluster: SimCluster) {
    this.#cluster = { ...cluster, source: new SourceKafka(cluster.world, cluster.ledger) }
    this.#destination = new Destination(this.#cluster)
    this.#steps = cluster.steps
    this.#faults = new MirrorFaults(this.#cluster, this.#workloads)
  }

  get summary(): string {
    const ends = this.copies.map(({ mirror }) => {
      const mode = mirror.offsetGap === undefined ? 'planned' : 'forced'
      return `${mirror.stopped ?? (mirror.state === 'promoted' ? mode : mirror.state)} at ${mirror.endOffset ?? '?'}`
    })
    return `mirrored: ${ends.join(', ')}`
  }

  get copies(): Copy[] {
    return this.#destination.clients.map(({ copy }) => copy)
  }

  startWorkload({ admin, brokers, hasMoves, part }: SimCluster): void {
    const { world, source, newClient } = this.#cluster
    const onTopic = (plan: TopicPlan): void => {
      if (hasMoves) void admin.administer(newClient(), plan, brokers.length)
      this.onTopic?.(plan.name)
      if (!plan.isCompacted) part(TieringRun)?.startClients({ ...plan, configs: { 'local.retention.ms': '1' } }, false)
    }
    for (let count = randomInt(world.random, 1, 2); count > 0; count--) {
      const workload = new SourceWorkload(source, world.random, `mirrored-${count}`)
      this.#workloads.push(workload)
      void this.#destination.producer.then((producer) => (workload.idempotentProducer = producer))
      void workload.run(newClient())
      void this.#migrate(workload)
    }
    const announced = new Set<Copy>()
    this.#destination.onEntry = (copy, entry) => {
      if (copy.partition === 0 && !announced.has(copy)) onTopic(this.#plan(copy))
      announced.add(copy)
      this.#faults.disturbSealing(entry)
    }
    void this.#destination.applyMirror()
    void this.#faults.run()
  }

  runDrill(drill: MirroringDrill): Promise<void> {
    return this.#steps.complete('the drill ends', runMirroringDrill(drill, this.#destination), 300_000)
  }

  heal(): void {
    this.#faults.heal()
  }

  /** For a healed cluster. Every topic is promoted, by force if nothing else was asked for or is possible. */
  async finish(): Promise<void> {
    const destination = this.#destination
    const steps = this.#steps
    this.#isFinishing = true
    for (const workload of this.#workloads) {
      workload.stop(false)
      workload.stopGroups()
    }
    await steps.until('a copy catches up or stops', () => this.#findLagging())
    await steps.complete('group offsets catch up', this.#awaitGroupOffsets())
    await steps.until('every promotion ends', () => this.#promoteAll())
    await steps.until('a promoted topic takes records', () => this.#findUnwritten())
    for (const clients of destination.clients) clients.isPaused = true
    await steps.until('no promotion leaves a transaction open', () => this.#findUnstable())
    for (const clients of destination.clients)
      await steps.complete('a promoted topic can be read', audit(this.#cluster, clients))
    for (const { sourceTopic, mirror } of this.copies) {
      if (
        mirror.offsetGap !== undefined ||
        destination.copiesOf(sourceTopic.name).length === sourceTopic.partitions.length
      )
        continue
      this.#cluster.ledger.fail(NOTHING_LEFT_BEHIND, `${sourceTopic.name} lacks a partition`)
    }
  }

  /** The user moves a group, and promotes the topic in one of three ways or not at all. */
  async #migrate(workload: SourceWorkload): Promise<void> {
    const { world, newClient } = this.#cluster
    const { random } = world
    const destination = this.#destination
    const topic = workload.name
    const client = newClient()
    const kind = random.next()
    void client.sleep(randomInt(random, 5000, 80_000)).then(async () => {
      await destination.clients.find(({ copy }) => copy.sourceTopic.name === topic)?.moveGroup(newClient())
    })
    if (kind < 0.1) {
      // One last record follows a silence that is long enough for a planned promotion.
      await client.sleep(randomInt(random, 1000, 5000))
      workload.pause(true)
      await client.sleep(QUIET_MS + randomInt(random, 5000, 15_000))
      for (const partition of workload.partitions) workload.write(partition)
    } else if (kind < 0.3) await client.sleep(randomInt(random, 5000, 40_000))
    else if (kind < 0.7) await client.sleep(randomInt(random, 10_000, 58_000))
    else return
    // A topic that is listed for promotion is not created any more.
    while (destination.copiesOf(topic).length === 0) await client.sleep(1000)
    if (this.#isFinishing) return
    if (kind < 0.3) workload.stop(true)
    await destination.promote(
      kind < 0.3 ? { topic } : { topic, mode: 'Forced', offsetGap: randomInt(random, 1, 10_000) },
    )
  }

  #findLagging(): string | undefined {
    const { source, probe } = this.#cluster
    for (const { name, partitions } of source.topics.values()) {
      const copies = this.#destination.copiesOf(name)
      const isForced = this.#isForced(name)
      const isLeft = isForced || copies.some(({ hasEnded }) => hasEnded)
      if (copies.length < (isLeft ? 1 : partitions.length)) return `${name} has ${copies.length} partitions`
      for (const copy of isForced ? [] : copies) {
        if (copy.hasEnded || copy.mirror.state !== 'following') continue
        const { log } = probe.leader(name, copy.partition) ?? {}
        const { logStartOffset, highWatermark } = copy.source.log
        if (log?.logStartOffset !== logStartOffset || log.highWatermark !== highWatermark) {
          return `${copy.key} has ${log?.logStartOffset} to ${log?.highWatermark}, not ${logStartOffset} to ${highWatermark}`
        }
        if (log.lastStableOffset < highWatermark && !copy.mayLackMarkers && !copy.source.hasOpenTransactions) {
          return `${copy.key} has a transaction open at ${log.lastStableOffset}, which has ended on the source`
        }
        if (!copy.isOnCurrentHistory) return `${copy.key} follows a source that has lost its records`
      }
    }
    return undefined
  }

  async #awaitGroupOffsets(): Promise<void> {
    const client = this.#cluster.newClient()
    for (const clients of this.#destination.clients) {
      const { copy } = clients
      const committed = copy.source.commits.get(FOLLOWING_GROUP)?.at(-1)?.offset ?? -1
      const { name } = copy.sourceTopic
      while (!this.#isForced(name) && !this.#destination.copiesOf(name).some(({ hasEnded }) => hasEnded)) {
        const offset = await clients.groupOffset(client, FOLLOWING_GROUP)
        if (offset === Math.min(committed, copy.mirror.endOffset ?? copy.highWatermark) || !copy.isOnCurrentHistory)
          break
        await client.sleep(500)
      }
    }
  }

  #promoteAll(): string | undefined {
    const destination = this.#destination
    const waiting = this.copies.filter(
      ({ mirror, sourceTopic }) => mirror.state !== 'promoted' || !destination.isPromoted(sourceTopic.name),
    )
    for (const { sourceTopic, hasEnded, mayLackMarkers } of waiting) {
      const asked = destination.promotions.get(sourceTopic.name)
      const isBlocked = asked?.mode !== 'Forced' && (hasEnded || mayLackMarkers)
      if (asked === undefined || isBlocked) void destination.promote({ topic: sourceTopic.name, mode: 'Forced' })
    }
    return waiting[0] && `${waiting[0].key} is ${JSON.stringify(waiting[0].mirror)}`
  }

  #isForced(topicName: string): boolean {
    return this.#destination.promotions.get(topicName)?.mode === 'Forced'
  }

  #findUnwritten(): string | undefined {
    return this.copies.find((copy) => !copy.hasLocalRecords)?.key
  }

  #findUnstable(): string | undefined {
    const { probe, brokers } = this.#cluster
    for (const copy of this.copies) {
      const { sourceTopic, partition, key } = copy
      const [missing] = probe.whatIsMissing([this.#plan(copy)])
      const leader = probe.leader(sourceTopic.name, partition)
      if (missing !== undefined || leader === undefined) return missing ?? `${key} has no leader`
      for (const brokerId of leader.entry.replicas) {
        const stable = brokers[brokerId]?.broker?.replicas.partition(sourceTopic.name, partition)?.log.lastStableOffset
        if (stable !== leader.log.nextOffset) return `${key} is stable up to ${stable} on broker ${brokerId}`
      }
    }
    return undefined
  }

  /** Of the topic, up to the copy's partition. */
  #plan({ sourceTopic: { name }, partition, isCompacted }: Copy): TopicPlan {
    const replicas = Math.min(3, this.#cluster.brokers.length)
    return { name, partitions: partition + 1, replicas, minIsr: replicas === 3 ? 2 : 1, isCompacted }
  }
}
