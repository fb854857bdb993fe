import type { AuditLog } from '../security/audit-log.ts'
import { familiesText, labelsOf, labelText, type LabelledRow, type MetricFamily } from './metric-family.ts'

type Row = LabelledRow & { readonly count: number }

const EVENTS: MetricFamily<Row> = {
  name: 'ottla_audit_events_total',
  type: 'counter',
  help: 'Audited authorization decisions by outcome; Dropped counts events that were not logged',
  value: ({ count }) => count,
}

/** None without security. */
export function auditMetrics(audit: AuditLog | undefined): Iterable<string> {
  if (audit === undefined) return []
  const rows = Object.entries(audit.counts).map(([outcome, count]) => ({ count, labels: labelText({ outcome }) }))
  return familiesText([EVENTS], rows, labelsOf)
}
