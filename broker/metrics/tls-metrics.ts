import type { TlsFiles } from '../security/tls-files.ts'
import { familiesText, labelText, type MetricFamily } from './metric-family.ts'

const FAMILIES: readonly MetricFamily<readonly [listener: string, files: TlsFiles]>[] = [
  {
    name: 'ottla_tls_certificate_expiry_timestamp_seconds',
    type: 'gauge',
    help: 'When the certificate in use expires',
    value: ([, { current }]) => current.leaf.validToDate.getTime() / 1000,
  },
  {
    name: 'ottla_tls_certificate_reload_failing',
    type: 'gauge',
    help: '1 while the certificate files are invalid and the previous certificate stays in use',
    value: ([, { isFailing }]) => Number(isFailing),
  },
]

export function tlsMetrics(certificates: ReadonlyMap<string, TlsFiles> | undefined): Iterable<string> {
  return certificates ? familiesText(FAMILIES, [...certificates], ([listener]) => labelText({ listener })) : []
}
