const MAX_SECRETS = 512
const MAX_CAUSE_LENGTH = 600
const MAX_MESSAGE_LENGTH = 2000

/** Makes text from Connect fit for a status. It remembers earlier values too, since a trace can outlive a rotation. */
export class Redactor {
  #secrets: readonly string[] = []

  add(values: readonly string[]): void {
    const forms = values
      .map((value) => value.trim())
      .flatMap((value) => [value, encodeURIComponent(value), JSON.stringify(value).slice(1, -1)])
    this.#secrets = [...new Set([...forms, ...this.#secrets])].filter((form) => form !== '').slice(0, MAX_SECRETS)
  }

  message(text: string): string {
    return this.#redact(text).slice(0, MAX_MESSAGE_LENGTH).toWellFormed()
  }

  /** The exceptions of a Java stack trace without their frames, the root cause first. */
  cause(trace: string): string {
    const [first = '', ...lines] = this.#redact(trace).split('\n')
    const causes = lines.flatMap((line) => /^Caused by: (.*)/.exec(line)?.[1] ?? [])
    return [first, ...causes].reverse().join(' <- ').slice(0, MAX_CAUSE_LENGTH).toWellFormed()
  }

  /** Longest first: one secret may contain another. */
  #redact(text: string): string {
    return this.#secrets
      .toSorted((a, b) => b.length - a.length)
      .reduce((rest, secret) => rest.replaceAll(secret, '\0'), text)
      .replaceAll('\0', '[hidden]')
  }
}
