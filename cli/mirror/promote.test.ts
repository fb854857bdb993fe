import assert from 'node:assert/strict'
import { mirrorsView } from '../../broker/web/api/mirrors.ts'
import { ManualTime } from '../../common/testing/manual-time.ts'
import type { Mirror, MirroredTopicStatus, OffsetCopyStatus, Promotion } from '../../crds/types/mirror.ts'
import { ApiError } from '../../store/kubernetes/api-error.ts'
import type { PatchOperation } from '../../store/resource-store.ts'
import { CommandFailure, UsageError } from '../shared/errors.ts'
import { dryRun } from './dry-run.ts'
import { kubernetesTarget } from './kubernetes-target.ts'
import { runCommand } from '../program.ts'
import { cancelPromotion, promote, type PromoteRequest } from './promote.ts'
import { statusText } from './status-text.ts'

describe('ottla mirror', () => {
  let time: ManualTime
  let lines: string[]
  let promotions: readonly Promotion[]
  let topics: MirroredTopicStatus[]
  let offsets: OffsetCopyStatus | undefined
  let generation: number
  let isApiDown: boolean
  let beforePatch: () => void

  const topic = (more: Partial<MirroredTopicStatus> = {}): MirroredTopicStatus => ({
    name: 'orders',
    state: 'Following',
    partitions: 3,
    ...more,
  })

  beforeEach(() => {
    time = new ManualTime()
    lines = []
    promotions = []
    topics = [topic({ lag: 5, blockedBy: 'Lagging' })]
    offsets = { groups: 1, skippedGroups: 2, skippedGroupNames: ['a\u001b[2J'], copiedAt: new Date(0).toISOString() }
    generation = 1
    isApiDown = false
    beforePatch = () => undefined
  })

  const mirror = (): Mirror => ({
    apiVersion: 'ottla.dev/v1alpha1',
    kind: 'Mirror',
    metadata: { name: 'old', namespace: 'kafka', uid: 'u', resourceVersion: '1', generation, creationTimestamp: '' },
    spec: { source: { bootstrapServers: ['k:9093'] }, topics: ['*'], promote: promotions },
    status: {
      observedGeneration: generation,
      topics,
      ...(offsets && { offsets }),
    },
  })

  const api = {
    get: () => Promise.resolve(mirror()),
    list: () =>
      isApiDown ? Promise.reject(new ApiError('Unavailable', 'down')) : Promise.resolve({ items: [mirror()] }),
    patch(_kind: unknown, _ref: unknown, [test, add]: Extract<PatchOperation, { value: unknown }>[]) {
      beforePatch()
      if (test?.value !== generation) return Promise.reject(new ApiError('Invalid', 'test failed'))
      promotions = add?.value as Promotion[]
      return Promise.resolve(generation++)
    },
  }

  function run(
    more: Partial<PromoteRequest> = {},
    action: typeof promote | typeof cancelPromotion = promote,
  ): Promise<unknown> {
    const target = kubernetesTarget(api as never, 'kafka')
    const request = {
      mirror: 'old',
      topics: ['orders'],
      mode: 'Planned',
      timeoutMs: 0,
      maxListed: Infinity,
      ...more,
    } as const
    return action({ target, clock: time, timers: time, print: (line) => void lines.push(line) }, request)
  }

  it('prints each step of a promotion once, through an outage of the API', async () => {
    const done = run({ timeoutMs: 60_000 })
    await time.advance(3000)
    isApiDown = true
    await time.advance(2000)
    isApiDown = false
    topics = [topic({ state: 'Promoting', blockedBy: 'GroupOffsets' })]
    await time.advance(2000)
    topics = [topic({ state: 'Promoted' })]
    await time.advance(1000)
    await done
    assert.deepEqual(lines.slice(0, -1), [
      'orders: planned promotion requested',
      'orders: waiting: the copy is behind the source (lag 5)',
      'The status cannot be read: down',
      'orders: waiting: the topic accepts writes, but the final group offsets are not copied yet',
      'orders: promoted',
    ])
    assert.match(lines.at(-1) ?? '', /^Groups left alone/)
  })

  it('warns if no group offsets are copied, but not if that is unknown', async () => {
    const none = { groups: 0, skippedGroups: 0, skippedGroupNames: [] }
    const warnings = []
    for (offsets of [undefined, { ...none, copiedAt: new Date(0).toISOString() }, none]) {
      await run()
      warnings.push(lines.splice(0).some((line) => line.startsWith('No group offsets are copied')))
    }
    assert.deepEqual(warnings, [true, true, false])
  })

  it('fails after its timeout, and leaves the request until it is cancelled', async () => {
    await Promise.all([assert.rejects(run({ timeoutMs: 2000 }), CommandFailure), time.advance(2000)])
    assert.deepEqual(promotions, [{ topic: 'orders', mode: 'Planned' }])
    await run({}, cancelPromotion)
    assert.deepEqual(promotions, [])
    topics = [topic({ state: 'Promoting' })]
    await assert.rejects(run({}, cancelPromotion), /cannot be undone/)
  })

  it('stops waiting for a request that the Mirror does not list', async () => {
    const failed = assert.rejects(run({ timeoutMs: 600_000 }), /does not list the promotion of orders/)
    await time.advance(1000)
    promotions = []
    await Promise.all([failed, time.advance(20_000)])
  })

  it("keeps another user's concurrent request, and leaves out topics that are not copied", async () => {
    topics.push(topic({ name: 'taken', state: 'NotCopied' }))
    beforePatch = () => {
      promotions = [{ topic: 'theirs' }]
      generation = 2
    }
    assert.deepEqual(await run({ topics: 'all' }), ['taken'])
    assert.deepEqual(promotions, [{ topic: 'theirs' }, { topic: 'orders', mode: 'Planned' }])
  })

  it('ends with the topics that --all left out', async () => {
    const taken = topic({ name: 'taken', state: 'NotCopied', problem: { reason: 'NameConflict', message: '' } })
    const warning = 'taken: WARNING: left out, because it is not copied (NameConflict)'
    topics.push(taken)
    const done = run({ topics: 'all', timeoutMs: 60_000 })
    await time.advance(1000)
    topics = [topic({ state: 'Promoted' }), taken, topic({ name: 'new' })]
    await time.advance(1000)
    assert.deepEqual(await done, ['taken', 'new'])
    assert.deepEqual(lines.splice(0).slice(-2), [
      warning,
      'new: WARNING: left out, because its copy began meanwhile; run this command again',
    ])
    topics.pop()
    assert.deepEqual(await run({ topics: 'all' }), ['taken'])
    assert.deepEqual(lines, ['orders: already promoted', warning])
  })

  it('fails, also in a dry run, for a topic that is not copied, hidden or written to afterwards', async () => {
    const request = { mirror: 'old', topics: 'all', mode: 'Planned', timeoutMs: 0, maxListed: 9 } as const
    const isBlocked = (access?: object): boolean =>
      dryRun(mirrorsView([mirror()], 0, access as never), request).isBlocked
    topics = [topic({ lag: 0 })]
    assert.equal(isBlocked(), false)
    topics.push(topic({ name: 'taken', state: 'NotCopied' }))
    assert.equal(isBlocked(), true)
    assert.throws(
      () => isBlocked({ allows: () => true, sees: (...words: string[]) => !words.includes('taken') }),
      /may not describe/,
    )
    topics = [topic({ state: 'Promoted', problem: { reason: 'SourceAdvanced', message: '' } })]
    assert.equal(isBlocked(), true)
    assert.deepEqual(await run(), ['orders'])
  })

  it('cancels the requests of deleted copies, and fails if a promotion began first', async () => {
    promotions = [{ topic: 'orders' }]
    topics = [topic({ state: 'NotCopied' })]
    await Promise.all([run({ topics: 'all', timeoutMs: 9000 }, cancelPromotion), time.advance(2000)])
    assert.deepEqual(promotions, [])
    beforePatch = () => void (topics = [topic({ state: 'Promoting' })])
    await Promise.all([
      assert.rejects(run({ timeoutMs: 9000 }, cancelPromotion), /cannot be undone: orders/),
      time.advance(2000),
    ])
  })

  it('turns a planned request into a forced one, and never back', async () => {
    await run()
    await run({ mode: 'Forced', offsetGap: 9 })
    await run()
    assert.deepEqual(promotions, [{ topic: 'orders', mode: 'Forced', offsetGap: 9 }])
  })

  it('requests nothing if one topic cannot be promoted', async () => {
    topics.push(topic({ name: 'cut', state: 'Stopped' }))
    await assert.rejects(run({ mirror: 'new' }), /no Mirror 'new', only old/)
    await assert.rejects(run({ topics: ['orders', 'typo'] }), /no topic 'typo'/)
    await assert.rejects(run({ topics: 'all' }), /cut has stopped; --force.*Name only that topic/)
    assert.deepEqual(promotions, [])
  })

  it('refuses wrong arguments before it connects', async () => {
    const promoteArgs = ['old', 'old t --all', 'old t --offset-gap 1', 'old t --force --offset-gap 2147483648']
    for (const flags of ['0', '3601', '2s', '2 --force', '2 --cancel']) promoteArgs.push(`old t --quiet-time ${flags}`)
    promoteArgs.push('old t --dry-run --cancel', 'old t --summary --verbose')
    const wrong = [...promoteArgs, 'old t --timeout 1m', 'old t --http h:1'].map((args) => `promote -n kafka ${args}`)
    wrong.push(
      'verify',
      'verify old',
      'verify old --source-bootstrap-server x',
      'verify old --source-bootstrap-server 127.0.0.1:1 --sample 0',
    )
    for (const args of [...wrong, 'promote old t', 'status a b', 'status --force', 'status -n a/b', 'stop'])
      await assert.rejects(runCommand(['mirror', ...args.split(' ')]), UsageError, args)
  })

  it('shows the status, with an unknown lag as unknown', () => {
    const problem = { reason: 'Diverged', message: 'why' } as const
    promotions = [{ topic: 'orders' }]
    topics.push(
      topic({ name: 'idle', lag: 0, caughtUpAt: new Date(298_000).toISOString(), lostOffsets: 4 }),
      topic({ name: 'cut', state: 'Stopped', problem, blockedBy: 'Problem' }),
      topic({ name: 'moved', state: 'Promoted' }),
    )
    const [view] = mirrorsView([mirror()], 0).mirrors
    assert.ok(view)
    assert.equal(
      statusText(view, 300_000),
      `Mirror old, from k:9093: 1 of 4 topics promoted
Group offsets: 1 group, last complete copy 5 min ago
Groups left alone, because they have members or commits here: a?[2J, 1 more

topic   state      partitions  lag      caught up  promotion
orders  Following  3           5        unknown    planned, waiting: the copy is behind the source
idle    Following  3           0        2 s ago    ready
cut     Stopped    3           unknown  unknown    blocked: the problem of the topic or of its Mirror has to be fixed first
moved   Promoted   3           -        -          done

idle: the source deleted 4 offsets before they were copied
cut: Diverged: why
`,
    )
  })
})
