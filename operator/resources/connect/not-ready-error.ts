/** Becomes the condition `Ready=False`. */
export class NotReadyError extends Error {
  override readonly name = 'NotReadyError'
  readonly reason: string

  constructor(reason: string, message: string) {
    super(message)
    this.reason = reason
  }
}
