/** What both imports do about access that they may widen, and about what they leave out. */
import { unsupportedConfig } from '../../config/unsupported-configs.ts'
import { warn } from '../client/output.ts'
import type { Arguments, Options } from '../shared/arguments.ts'
import { EXIT_INCOMPLETE } from '../shared/command.ts'
import { UsageError } from '../shared/errors.ts'

export interface Verdict {
  /** Ottla may allow what Kafka denies. */
  readonly widensAccess: boolean
  /** Something that clients rely on does not carry over. */
  readonly isIncomplete: boolean
}

export const WIDER = 'MAY ALLOW MORE'
export const INCOMPLETE = 'INCOMPLETE'
export const HOST_RULES =
  'on Kubernetes, brokers may see the address of a node or proxy, so a rule for a host may match other clients, or none'
export const VERDICT_OPTIONS: Options = {
  '--allow-wider-access': `import although the report says ${WIDER}`,
  '--allow-incomplete': `exit with 0, not ${EXIT_INCOMPLETE}, although the report says ${INCOMPLETE}`,
}

const GUARD =
  /(\.policy\.class\.name|principal\.builder\.class|security\.providers|ssl\.cipher\.suites|max\.connections\.per\.ip\.overrides)$/

/** Whether Kafka refuses clients or requests with this broker config, which an import cannot carry over. Null: it is set, but hidden. */
export function isLostGuard(fullName: string, value: string | null): boolean {
  const name = fullName.replace(/^listener\.name\.[^.]+\./, '')
  if (value?.trim() === '') return false
  if (name === 'ssl.enabled.protocols') return !value?.includes('TLSv1.2')
  if (name === 'ssl.engine.factory.class') return !value?.endsWith('.ssl.DefaultSslEngineFactory')
  if (name === 'ssl.trustmanager.algorithm') return !/^(PKIX|SunX509)$/i.test(value ?? '')
  if (name === 'max.connections') return name !== fullName && value === '0'
  return GUARD.test(name) && (value === null || unsupportedConfig(name, value)?.isRefused !== false)
}

/** Call it before anything is written. `isReplacing`: what is left out would be deleted. Errors: UsageError. */
export function exitCodeOf(verdict: Verdict, args: Pick<Arguments, 'has'>, isReplacing = false): number {
  if (verdict.widensAccess && !args.has('allow-wider-access'))
    throw new UsageError(`nothing was imported: see ${WIDER} above. To accept that, add --allow-wider-access`)
  if (!verdict.isIncomplete || args.has('allow-incomplete')) return 0
  const advice = `see ${INCOMPLETE} above. To accept that, add --allow-incomplete`
  if (isReplacing) throw new UsageError(`the earlier import was not replaced: ${advice}`)
  warn(`not everything carries over: ${advice}`)
  return EXIT_INCOMPLETE
}
