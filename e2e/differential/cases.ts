/** Expands scenarios into test cases, and runs them against one broker. */
import { crc32 } from 'node:zlib'
import type { ApiVersionsResponse } from '../../broker/protocol/messages/18-api-versions.ts'
import { allApiMessages } from '../../broker/protocol/registry.ts'
import { randomInt, SeededRandom } from '../../common/random.ts'
import { normalize } from './compare.ts'
import { mutationsOf, type Mutation, type Struct } from './edge-values.ts'
import type { Scenario } from './scenario.ts'
import { scenarios } from './scenarios.ts'
import type { Session } from './session.ts'

export interface Case {
  /** For example `Fetch v12 topics.partitions.fetchOffset=max`. */
  readonly name: string
  readonly scenario: Scenario
  readonly version: number
  readonly mutation: Mutation
  readonly seed: number
}

const UNCHANGED: Mutation = { name: '.valid', apply: (value) => value }

/**
 * For every API that the broker advertises: the valid request in each version, and each mutation in a version
 * that the seed picks.
 */
export async function generateCases(session: Session, seed: number): Promise<Case[]> {
  const { apiKeys } = (await session.require('ApiVersions', 0, {})) as ApiVersionsResponse
  const cases = allApiMessages.flatMap(({ request }) => {
    const range = apiKeys.find(({ apiKey }) => apiKey === request.apiKey)
    if (range === undefined) return []
    const api = request.name.replace(/Request$/, '')
    const own = scenarios.filter((scenario) => scenario.api === api)
    const all: Case[] = []
    for (const scenario of own.length > 0 ? own : [{ api, request: () => ({}) } as Scenario]) {
      const title = scenario.variant === undefined ? api : `${api}/${scenario.variant}`
      for (let version = Math.max(range.minVersion, request.versions.first); version <= range.maxVersion; version++) {
        const mutations = mutationsOf(request.fields, version).filter(({ name }) => scenario.only?.test(name) ?? true)
        for (const mutation of [UNCHANGED, ...mutations]) {
          const name = `${title} v${version} ${mutation.name.slice(1)}`
          all.push({ name, scenario, version, mutation, seed: crc32(`${seed} ${name}`) })
        }
      }
    }
    return [...Map.groupBy(all, ({ name }) => name.replace(/ v\d+/, '')).values()].flatMap(pickVersions)
  })
  const rank = ({ scenario }: Case): number =>
    scenarios.includes(scenario) ? scenarios.indexOf(scenario) : scenarios.length
  return cases.sort((a, b) => rank(a) - rank(b))
}

function pickVersions(cases: readonly Case[]): Case[] {
  const picked = randomInt(new SeededRandom(cases[0]?.seed ?? 0), 0, cases.length - 1)
  return cases.filter(
    ({ mutation, scenario }, i) => i === picked || (mutation === UNCHANGED && scenario.variant === undefined),
  )
}

/** Returns the normalized response, with the request's effect. */
export async function runCase(
  session: Session,
  { scenario, version, mutation, seed }: Case,
  timeoutMs?: number,
): Promise<unknown> {
  const id = `case-${seed}`
  const request = mutation.apply(await scenario.request(session, id), new SeededRandom(seed)) as Struct
  const response = await session.send(scenario.api, version, request, timeoutMs)
  return normalize({ ...response, effect: await scenario.effect?.(session, id) }, session.port)
}

/** Whether Kafka never responds to the request, so that waiting long for it is pointless. */
export function hangsKafka({ name }: Case): boolean {
  return /records=null|transactions=empty|^WriteTxnMarkers.*topics.*=repeated|^AlterConfigs.*resources=repeated|^DescribeShareGroupOffsets.*partitions\[0\]=(1|large|max)/.test(
    name,
  )
}
