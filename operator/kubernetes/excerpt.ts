const MAX_EXCERPT_LENGTH = 400

/** As much of another component's message as a condition or an Event quotes. */
export function excerpt(message: string): string {
  return message.slice(0, MAX_EXCERPT_LENGTH)
}

/** Some names, however many there are. */
export function namesOf(partitions: readonly string[]): string {
  const named = partitions.slice(0, 3).join(', ')
  return partitions.length > 3 ? `${named} and ${partitions.length - 3} more partitions` : named
}
