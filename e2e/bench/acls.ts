/** The cost of enforcing 10,000 ACLs: two Ottla brokers, with and without authorization, in short alternating runs. */
import assert from 'node:assert/strict'
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'

import type { AclRule } from '../../crds/types/user.ts'
import { brokerConfig, isOttla } from './contestants.ts'
import { type Deployment, deploymentOf } from './deployment.ts'
import { createTopic } from './generator/topic.ts'
import { cpuSecondsOf } from './machine.ts'
import { defineCell } from './matrix/cells.ts'
import { cpu, type Figure, geometricMean, throughput } from './matrix/statistics.ts'
import { Workload } from './matrix/workload.ts'
import type { BenchContext } from './parts.ts'
import { startSecuredOttla } from './secured-broker.ts'

const USERS = 10
const ACLS_PER_USER = 1000
/** Small requests, because authorization is paid per request. */
const CELL = defineCell(1, 'tail', 'generator', { batchBytes: 4096 })

export async function acls({ options, recorder, folder, clients }: BenchContext): Promise<void> {
  const load = { seconds: options.quick ? 0.5 : 1.5 }
  for (const name of options.contestants.filter(isOttla)) {
    await using cleanup = new AsyncDisposableStack()
    const start = async (
      settings: Parameters<typeof startSecuredOttla>[1],
    ): Promise<Deployment & { workload: Workload }> => {
      const config = { 'log.segment.delete.delay.ms': '100', ...brokerConfig[name] }
      const broker = await startSecuredOttla({ folder: mkdtempSync(join(folder, 'acls-')), config }, settings)
      const deployment = cleanup.adopt(deploymentOf(name, broker), ({ end }) => end())
      const workload = new Workload(CELL, deployment, clients)
      await workload.sample({ seconds: 3 * load.seconds })
      return { ...deployment, workload }
    }
    const open = await start({})
    const enforcing = await start({ security: { authorization: 'Enforce' }, users: usersWithAcls() })
    await assert.rejects(createTopic(enforcing.address, 'forbidden', 1, 1), /TOPIC_AUTHORIZATION_FAILED/)
    const both = { name, pids: [...open.pids, ...enforcing.pids] }
    await recorder.inTurn(
      'acls',
      `${USERS * ACLS_PER_USER} ACLs, relative to no authorization`,
      options.rounds,
      [both],
      async () => {
        const ownBefore = cpuSecondsOf([process.pid])
        const without = [await open.workload.sample(load)]
        const withAcls = [await enforcing.workload.sample(load), await enforcing.workload.sample(load)]
        without.push(await open.workload.sample(load))
        const percent = ({ of }: Figure): number =>
          (100 * geometricMean(withAcls.map(of))) / geometricMean(without.map(of))
        return {
          toolCpuSeconds: cpuSecondsOf([process.pid]) - ownBefore,
          metrics: [
            { name: 'throughput', unit: '%', better: 'higher', value: percent(throughput) },
            { name: 'CPU per GB', unit: '%', better: 'lower', value: percent(cpu) },
          ],
        }
      },
    )
  }
}

/** The generator is anonymous. Only the last of its ACLs matches its topics. */
function usersWithAcls(): { name: string; acls: AclRule[] }[] {
  return Array.from({ length: USERS }, (_, user) => ({
    name: user === 0 ? 'ANONYMOUS' : `user-${user}`,
    acls: Array.from({ length: ACLS_PER_USER }, (_, index) => ({
      resourceType: 'Topic',
      name: index === ACLS_PER_USER - 1 ? 'matrix-' : `team-${user}.${index}`,
      patternType: index % 2 === 0 ? 'Literal' : 'Prefixed',
      operations: ['All'],
    })),
  }))
}
