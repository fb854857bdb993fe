/** The commands on the in-memory Kubernetes API, with the status that the operator builds from a broker's report. */
import assert from 'node:assert/strict'
import { ManualTime } from '../../common/testing/manual-time.ts'
import { revisionOf, type Mirror, type MirrorProblem, type TopicCopyReport } from '../../crds/types/mirror.ts'
import type { PartitionEntry } from '../../crds/types/partition-slice.ts'
import { API_VERSION } from '../../crds/types/resource.ts'
import { FakeApi } from '../../operator/kubernetes/testing/fake-api.ts'
import { mirrorStatus } from '../../operator/planner/mirroring/mirror-status.ts'
import { dueSeal, type CopiedTopic } from '../../operator/planner/mirroring/topic-progress.ts'
import type { ApiKind } from '../../store/kubernetes/api-client.ts'
import { dryRun } from './dry-run.ts'
import { kubernetesTarget } from './kubernetes-target.ts'
import { findMirror, type MirrorTarget } from './mirror-target.ts'
import { promote, type PromoteRequest } from './promote.ts'
import { statusText } from './status-text.ts'

const MIRROR: ApiKind<Mirror> = { apiVersion: API_VERSION, kind: 'Mirror', plural: 'mirrors' }
const REF = { namespace: 'kafka', name: 'old' }
const NAMES = Array.from({ length: 200 }, (_, index) => `t${100 + index}`)
const ALL: PromoteRequest = { mirror: 'old', topics: 'all', mode: 'Planned', maxListed: 20, timeoutMs: 0 }
const CONFIGS = [{ topics: NAMES.slice(1), differences: [{ name: 'min.insync.replicas', source: '1', copy: '2' }] }]

describe('ottla mirror on Kubernetes, with 200 topics', () => {
  let api: FakeApi
  let target: MirrorTarget
  let time: ManualTime
  let printed: string[]
  let promoted: Set<string>

  beforeEach(async () => {
    api = new FakeApi()
    target = kubernetesTarget(api, 'kafka')
    time = new ManualTime()
    printed = []
    promoted = new Set()
    const spec = { source: { bootstrapServers: ['k:9093'] }, topics: ['*'] }
    const mirror = { apiVersion: API_VERSION, kind: 'Mirror', metadata: REF, spec }
    await api.create(MIRROR, mirror)
  })

  async function reconcile(
    copyOf: (index: number) => Partial<TopicCopyReport>,
    problems: Record<string, MirrorProblem> = {},
  ) {
    const mirror = (await api.get(MIRROR, REF)) ?? assert.fail()
    const revision = revisionOf(mirror)
    const topics = Object.fromEntries(
      NAMES.map((name, index) => [name, { partitions: 1, quietPartitions: 0, lag: 0, ...copyOf(index) }]),
    )
    const reports = new Map([[0, { revision, topics, discovery: { revision, problems, configs: CONFIGS } }]])
    const facts = { mirror, reports, offsetPartitionCount: 1, isFinalized: true }
    const copied = (name: string): CopiedTopic => {
      const entry = { leader: 0, mirror: { state: promoted.has(name) ? 'promoted' : 'following' } } as PartitionEntry
      return { name, wantedPartitions: 1, entries: [entry] }
    }
    for (const name of NAMES) if (dueSeal(copied(name), facts)) promoted.add(name)
    const value = mirrorStatus(NAMES.map(copied), facts, '')
    await api.patch(MIRROR, REF, [{ op: 'add', path: '/status', value }], { subresource: 'status' })
  }

  const run = (more: Partial<PromoteRequest>) =>
    promote({ target, clock: time, timers: time, print: (line) => void printed.push(line) }, { ...ALL, ...more })
  const check = async (more: Partial<PromoteRequest> = {}) => dryRun(await target.read(), { ...ALL, ...more })

  it('names open transactions although every topic lags, on one screen', async () => {
    const openTransaction = { partition: 0, producerId: 7, firstOffset: 42 }
    const open = {
      openTransactions: 9,
      openTransaction,
      transactions: [openTransaction, { ...openTransaction, producerId: 8 }],
    }
    await reconcile((index) => ({ lag: index + 1, ...(index === 150 && open) }), {
      taken: { reason: 'NameConflict', message: 'why' },
    })
    const { lines, isBlocked } = await check()
    assert.ok(isBlocked && lines.length < 25)
    for (const expected of [
      /199 topics \(t101, t102, t103, \.\.\.\): min.insync.replicas is 1 on the source, and 2 here/,
      /t100: unknown: no broker/,
      /not copied:\n {2}taken: NameConflict: why/,
      /195 more like these/,
      /t250: open transaction of producer 7 in partition 0 from offset 42\n.*producer 8.*\n.*9 open transactions in all/,
      /0 ready, 200 blocked/,
    ])
      assert.match(lines.join('\n'), expected)
    const forced = await check({ mode: 'Forced', topics: ['t250'] })
    assert.match(forced.lines.join('\n'), /--force:\n.*not copied: 151\n.*producer 7.*1 ready, 0 blocked/s)
    const mirror = findMirror(await target.read(), 'old')
    assert.match(
      statusText(mirror, 0, 20),
      /\n200 topics \(t299, t298, t297, \.\.\.\) +Following +200 +20100 .*behind the source\ntaken /,
    )
    assert.equal(statusText(mirror, 0).match(/ Following /g)?.length, 200)
  })

  it('promotes after the quiet time, as the dry run says, and reports a late write', async () => {
    await reconcile(() => ({ idleSeconds: 2 }))
    const checks = await Promise.all([undefined, 3, 2].map((quietSeconds) => check({ quietSeconds })))
    assert.deepEqual(
      checks.map(({ isBlocked }) => isBlocked),
      [true, true, false],
    )
    await run({})
    const done = run({ quietSeconds: 3, timeoutMs: 60_000 })
    await time.advance(100)
    await reconcile(() => ({ idleSeconds: 2 }))
    await time.advance(1000)
    assert.equal(promoted.size, 0)
    await reconcile(() => ({ idleSeconds: 3 }))
    await reconcile(() => ({}), { t105: { reason: 'SourceAdvanced', message: 'late' } })
    await Promise.all([done, time.advance(250)])
    assert.deepEqual(printed.slice(4).toSpliced(-2, 1), [
      'SourceActive: 200 of 200 topics, such as t100, waiting: the source has to stay unchanged for 3 s: stop its producers',
      '200 topics (t100, t101, t102, ...): promoted',
      't105: SourceAdvanced: late',
    ])
  })

  it("takes an earlier release's leader to be idle for no more than 30 s", async () => {
    await reconcile(() => ({}))
    await run({ topics: ['t100', 't101'], quietSeconds: 2 })
    await run({ topics: ['t102'], quietSeconds: 60 })
    await reconcile((index) => ({ quietPartitions: index === 0 ? 0 : 1 }))
    assert.deepEqual([...promoted], ['t101'])
  })
})
