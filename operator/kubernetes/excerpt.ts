const MAX_EXCERPT_LENGTH = 400

/** As much of another component's message as a condition or an Event quotes. */
export function excerpt(message: string): string {
  return message.slice(0, MAX_EXCERPT_LENGTH)
}
