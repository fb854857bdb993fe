/** What operators do. One at a time, though often while another broker, the operator or the store has a fault. */
import { existsSync } from 'node:fs'
import { readFile, rename, rm } from 'node:fs/promises'
import { type Random, randomInt } from '../../common/random.ts'
import { runProgramOk } from '../../common/testing/process.ts'
import { sleep } from '../../common/testing/wait.ts'
import { targetOf } from '../../crds/rules/replica-moves.ts'
import { leaseName, VOLUME_SEQUENCE_ANNOTATION } from '../../crds/types/lease.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import type { Administrator } from './administrator.ts'
import type { Balancing } from './balancing.ts'
import { BROKER_COUNT, type Cluster } from './cluster.ts'
import type { Fault } from './faults.ts'
import type { Loads } from './loads.ts'
import { DISABLED_TOPIC, SWITCHES } from './topics.ts'

const BROKER_IDS = Array.from({ length: BROKER_COUNT }, (_, brokerId) => brokerId)

export function operations(admin: Administrator, loads: Loads, balancing: Balancing): Omit<Fault, 'weight'>[] {
  return [
    {
      name: 'reassign',
      run: async (_cluster, random) => {
        for (const key of shuffled(random, [...(await admin.entries()).keys()]).slice(0, 8))
          await admin.reassign(key, shuffled(random, BROKER_IDS).slice(0, randomInt(random, 2, BROKER_COUNT)))
      },
    },
    {
      name: 'skew a topic, and rebalance',
      run: async (_cluster, random) => {
        await balancing.skew(shuffled(random, BROKER_IDS).slice(0, 2))
        await balancing.rebalance(random)
      },
    },
    {
      name: 'switch configs, and back',
      run: async (_cluster, random) => {
        // A replica that is still being added would start at the end of what is uploaded now.
        await admin.untilInSync()
        const switches = SWITCHES.filter(() => random.next() < 0.7)
        for (const [topic, change] of switches) await admin.configure(topic, change)
        await sleep(randomInt(random, 2000, 10_000))
        if (switches.some(([topic]) => topic === DISABLED_TOPIC))
          loads.disabledEnd = (await admin.endOffsets(DISABLED_TOPIC)).get(0) ?? 0
        for (const [topic, , back] of switches) await admin.configure(topic, back)
      },
    },
    {
      name: 'promote, or mirror the next topic',
      run: (_cluster, random) => {
        loads.migrations.advance(random.next() < 0.5 ? 'Planned' : 'Forced')
        return Promise.resolve()
      },
    },
    {
      name: 'replace the volume',
      run: (cluster, _random, brokerId) => changeVolume(admin, cluster, brokerId),
    },
    {
      name: 'restart from an older copy of the volume',
      run: async (cluster, random, brokerId) => {
        const copy = `${cluster.folders[brokerId] ?? ''}.copy`
        if (!existsSync(copy)) await copyVolume(admin, cluster, brokerId, copy)
        await changeVolume(admin, cluster, brokerId, copy)
        // For next time, when it is minutes old.
        if (random.next() < 0.5) await copyVolume(admin, cluster, brokerId, copy)
      },
    },
  ]
}

/** Gives every partition all brokers again. */
export async function restoreReplicas(admin: Administrator): Promise<void> {
  await admin.untilInSync()
  for (const [key, entry] of await admin.entries()) {
    if (targetOf(entry).length < BROKER_COUNT) await admin.reassign(key, BROKER_IDS)
  }
  await admin.persist('three replicas of each partition', async () =>
    (await admin.entries()).values().every(({ isr }) => isr.length === BROKER_COUNT),
  )
}

/** The loss of one volume at a time is survived. */
async function changeVolume(admin: Administrator, cluster: Cluster, brokerId: number, copy?: string): Promise<void> {
  const folder = cluster.folders[brokerId] ?? ''
  await admin.untilInSync()
  await cluster.brokers[brokerId]?.kill()
  await rm(folder, { recursive: true })
  if (copy !== undefined) await rename(copy, folder)
  await cluster.brokers[brokerId]?.start()
}

/** As a snapshot does, it catches the running broker at one instant. Returns once the copy is recognizably older (rule R37). */
async function copyVolume(admin: Administrator, cluster: Cluster, brokerId: number, copy: string): Promise<void> {
  cluster.brokers[brokerId]?.freeze()
  await runProgramOk('cp', ['-a', cluster.folders[brokerId] ?? '', copy])
  cluster.brokers[brokerId]?.thaw()
  const file = `${copy}/ottla-volume-sequence`
  const sequence = existsSync(file) ? Number(await readFile(file, 'utf8')) : 0
  await admin.persist(`a later volume sequence of broker ${brokerId}`, async () => {
    const lease = await admin.store.get('Lease', { namespace: LOCAL_NAMESPACE, name: leaseName(brokerId) })
    return Number(lease?.metadata.annotations?.[VOLUME_SEQUENCE_ANNOTATION]?.split('/')[1]) > sequence
  })
}

function shuffled<T>(random: Random, items: readonly T[]): T[] {
  return items
    .map((item) => ({ item, order: random.next() }))
    .sort((a, b) => a.order - b.order)
    .map(({ item }) => item)
}
