import { KafkaError } from '../../../broker/protocol/error-codes.ts'
import { ConfigError } from '../../../config/config-def.ts'
import { line } from '../../client/output.ts'
import { INCOMPLETE, WIDER, type Verdict } from '../verdict.ts'

const SECTIONS = ['Access', 'Listeners', 'Topics and groups', 'Configs and quotas', 'Mirror'] as const
type Section = (typeof SECTIONS)[number]

const MAX_LISTED = 10

/** What does not carry over. Subjects with the same reason are listed together. Nothing in it may be a secret. */
export class Report implements Verdict {
  readonly #sections = new Map(SECTIONS.map((section) => [section, new Map<string, Set<string>>()]))
  widensAccess = false
  isIncomplete = false

  addWiderAccess(reason: string, subject: string): void {
    this.widensAccess = true
    this.add('Access', `${WIDER}: ${reason}`, subject)
  }

  addGap(section: Section, reason: string, subject: string): void {
    this.isIncomplete = true
    this.add(section, `${INCOMPLETE}: ${reason}`, subject)
  }

  add(section: Section, reason: string, subject: string): void {
    const reasons = this.#sections.get(section)
    reasons?.set(reason, (reasons.get(reason) ?? new Set<string>()).add(subject))
  }

  /** Runs one of the broker's own checks, and reports its refusal. */
  accepts(section: Section, subject: string, check: () => unknown): boolean {
    try {
      check()
      return true
    } catch (error) {
      if (!(error instanceof KafkaError || error instanceof ConfigError)) throw error
      this.addGap(section, `Left out: ${error.message}`, subject)
      return false
    }
  }

  text(isVerbose: boolean): string {
    const lines = ['What differs from Kafka. Read it before you continue.']
    for (const [section, reasons] of this.#sections) {
      if (reasons.size > 0) lines.push('', section)
      for (const [reason, subjects] of reasons) {
        const listed = [...subjects].slice(0, isVerbose ? Infinity : MAX_LISTED)
        lines.push(`  ${reason}`)
        for (const subject of listed) lines.push(`    - ${subject}`)
        if (listed.length < subjects.size)
          lines.push(`    and ${subjects.size - listed.length} more (--verbose lists all)`)
      }
    }
    return [...lines, ''].map(line).join('')
  }
}
