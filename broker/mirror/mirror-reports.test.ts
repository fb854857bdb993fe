import assert from 'node:assert/strict'
import { ManualTime } from '../../common/testing/manual-time.ts'
import type { Mirror, TopicCopyReport } from '../../crds/types/mirror.ts'
import { MirrorReports } from './mirror-reports.ts'

function mirrorOf(name: string, generation: number, promoted: readonly string[] = []): Mirror {
  const spec = { promote: promoted.map((topic) => ({ topic })) }
  return { metadata: { name, uid: name, generation }, spec } as unknown as Mirror
}

describe('MirrorReports', () => {
  it('counts partitions as quiet only if the source confirmed it after the spec was seen', async () => {
    const time = new ManualTime()
    const reports = new MirrorReports(time)
    const quietOf = (generation: number): number | undefined => {
      const caughtUpAt = new Date(time.wallMs() - 100).toISOString()
      const report = { topics: { t: { partitions: 2, quietPartitions: 2, caughtUpAt } } }
      const { old } = reports.build([{ mirror: mirrorOf('old', generation), report }])
      assert.equal(old?.revision, `old/${generation}`)
      return old.topics['t']?.quietPartitions
    }
    const seen = []
    for (const generation of [1, 1, 2, 2]) {
      seen.push(quietOf(generation))
      await time.advance(1000)
    }
    assert.deepEqual(seen, [0, 2, 0, 2])
  })

  it('stays far below the size of an object, and keeps the topics that are to be promoted', () => {
    const problem = { reason: 'SourceUnreachable', message: 'x'.repeat(5000) } as const
    const copy: TopicCopyReport = { partitions: 1, quietPartitions: 0, problem }
    const names = Array.from({ length: 1000 }, (_, index) => String(index).padEnd(249, 't'))
    const last = names.at(-1) ?? ''
    const report = {
      topics: Object.fromEntries(names.map((name) => [name, copy])),
      discovery: { problems: Object.fromEntries(names.map((name) => [name, problem])) },
    }
    const running = [mirrorOf('a', 1), mirrorOf('b', 1, [last])].map((mirror) => ({ mirror, report }))
    const built = new MirrorReports(new ManualTime()).build(running)
    assert.ok(JSON.stringify(built).length < 600_000)
    assert.equal(built['b']?.topics[last]?.problem?.message.length, 500)
    assert.equal(built['a']?.discovery?.problem?.reason, 'TooManyTopics')
  })
})
