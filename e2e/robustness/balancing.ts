/** Gives the operator's balancing something to do, and counts what it has done. */
import { type Random, randomInt } from '../../common/random.ts'
import { sleep } from '../../common/testing/wait.ts'
import { isReassigned, targetOf } from '../../crds/rules/replica-moves.ts'
import { clusterBalanceRef } from '../../crds/types/cluster-balance.ts'
import type { PartitionEntry } from '../../crds/types/partition-slice.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import type { MovePolicy } from '../../operator/controllers/moves/move-policy.ts'
import { PINNED_ANNOTATION } from '../../operator/controllers/topics/pinned-partitions.ts'
import { annotationPointer } from '../../store/annotations.ts'
import { createIfAbsent } from '../../store/create-if-absent.ts'
import type { Administrator } from './administrator.ts'

export const MOVE_POLICY: MovePolicy = { balancing: { mode: 'Enabled', minBytesPerSecond: 1000 }, healingDelayMs: 3000 }

const TOPIC = { namespace: LOCAL_NAMESPACE, name: 'crash-many' }
const BALANCE = clusterBalanceRef(LOCAL_NAMESPACE)

export class Balancing {
  /** Copies that rebalances have completed. */
  moveCount = 0
  readonly #admin: Administrator

  constructor(admin: Administrator) {
    this.#admin = admin
    const known = new Map<string, PartitionEntry>()
    admin.store.watch('PartitionSlice', (event) => {
      const slices = event.type === 'sync' ? event.items : [event.object]
      for (const [key, entry] of slices.flatMap(({ spec }) => Object.entries(spec.entries))) {
        const before = known.get(key)
        known.set(key, entry)
        if (before?.rebalancing === true && !isReassigned(entry) && targetOf(before).join() === entry.replicas.join())
          this.moveCount++
      }
    })
  }

  /** Crowds a topic on two brokers, and lets the operator move it again. */
  async skew(replicas: readonly number[]): Promise<void> {
    const admin = this.#admin
    for (const key of (await admin.entries()).keys())
      if (key.startsWith(`${TOPIC.name}-`)) await admin.reassign(key, replicas)
    await admin.persist(`${TOPIC.name} to be unpinned`, async () => {
      if ((await admin.store.get('Topic', TOPIC))?.metadata.annotations?.[PINNED_ANNOTATION] !== undefined)
        await admin.store.patch('Topic', TOPIC, [{ op: 'remove', path: annotationPointer(PINNED_ANNOTATION) }])
    })
  }

  /** Asks for a rebalance, and sometimes cancels it. Does not wait, so the next faults meet its moves. */
  async rebalance(random: Random): Promise<void> {
    await this.#request('execute', random.bytes(4).toString('hex'))
    if (random.next() < 0.7) return
    await sleep(randomInt(random, 500, 3000))
    await this.#request('cancel', true)
  }

  async #request(name: string, value: unknown): Promise<void> {
    const { store } = this.#admin
    await this.#admin.persist(`a request to ${name} a rebalance`, async () => {
      await createIfAbsent(store, { kind: 'ClusterBalance', metadata: BALANCE, spec: {} })
      await store.patch('ClusterBalance', BALANCE, [{ op: 'add', path: `/spec/${name}`, value }])
    })
  }
}
