/** What `ottla bucket verify` prints. Pure. */
import { someOf } from '../client/output.ts'
import { bytesText, linesText, textTable } from '../shared/text-table.ts'
import type { PartitionVerdict, TopicVerdict, Verdict } from './verify.ts'

const AGE_UNITS = [
  ['d', 86_400],
  ['h', 3600],
  ['min', 60],
] as const

export function verdictText(verdict: Verdict): string {
  const { clusterId, startedAtMs, topics, offsetsSavedAtMs, problems } = verdict
  const when = (timeMs: number): string =>
    `${new Date(timeMs).toISOString().replace(/\.\d+/, '')} (${ageText(startedAtMs - timeMs)} ago)`
  const [resources] = verdict.resourceBackups
  const summary = [
    ['Cluster:', clusterId],
    ['Metadata:', `saved ${when(verdict.metadataSavedAtMs)}`],
    ['Groups:', `${verdict.groups} with offsets${offsetsSavedAtMs ? `, last saved ${when(offsetsSavedAtMs)}` : ''}`],
    [
      'Users and CAs:',
      resources === undefined
        ? 'not in the bucket'
        : `${resources.isPartial ? 'partly ' : ''}saved ${when(resources.createdAtMs)}; encrypted, so not checked`,
    ],
  ]
  const damaged = new Set(problems.map(({ topic }) => topic))
  const rows = topics.map((topic) => topicRow(topic, damaged.has(topic.name), startedAtMs))
  const table = [['TOPIC', 'PARTITIONS', 'OFFSETS', 'OBJECTS', 'SIZE', 'LAST UPLOAD', 'AFTER A RESTORE'], ...rows]
  return linesText([
    ...textTable(summary).split('\n'),
    ...(rows.length > 0 ? textTable(table).split('\n') : []),
    ...topics.filter(({ name }) => !damaged.has(name)).flatMap(absenceWarning),
    ...problems.map(({ reason, topic, message }) => `${reason}${topic ? ` in ${topic}` : ''}: ${message}`),
    problems.length === 0
      ? 'No object is damaged or missing.'
      : `Found ${problems.length} ${problems.length === 1 ? 'problem' : 'problems'}: see docs/operate/restore-drills.md`,
  ])
}

function topicRow({ name, tiered, backedUp, partitions }: TopicVerdict, isDamaged: boolean, nowMs: number): string[] {
  const sum = (of: (partition: PartitionVerdict) => number): number =>
    partitions.reduce((total, each) => total + of(each), 0)
  const objects = sum((each) => each.objects)
  const uploadedAtMs = partitions.reduce((last, each) => Math.max(last, each.uploadedAtMs ?? 0), 0)
  const empty = !tiered && !backedUp ? 'EMPTY: neither tiered nor backed up' : 'EMPTY: no records in the bucket'
  return [
    name,
    ...[partitions.length, sum((each) => each.endOffset - each.startOffset), objects].map(String),
    bytesText(sum((each) => each.bytes)),
    uploadedAtMs === 0 ? '-' : `${ageText(nowMs - uploadedAtMs)} ago`,
    isDamaged ? 'INCOMPLETE' : objects === 0 ? empty : 'restored',
  ]
}

function absenceWarning({ name, partitions }: TopicVerdict): string[] {
  const absent = partitions.filter((each) => each.lacksManifest).map(({ partition }) => `${name}-${partition}`)
  if (absent.length === 0) return []
  return [`Warning: the bucket has nothing of ${someOf(absent)}: no record was uploaded yet, or the folder was deleted`]
}

function ageText(ageMs: number): string {
  const seconds = Math.max(0, ageMs / 1000)
  const [unit, size] = AGE_UNITS.find(([, each]) => seconds >= 2 * each) ?? ['s', 1]
  return `${Math.floor(seconds / size)} ${unit}`
}
