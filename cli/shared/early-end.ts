const EXIT_CODES = { SIGTERM: 143, SIGINT: 130 }
/** npm passes on the Ctrl-C that the terminal has already sent to its child. */
export const REPEAT_MS = 500

/** What a signal does until a command takes over: in a container, whose first process this is, the kernel would let it pass. */
export function endEarly(signal: keyof typeof EXIT_CODES): void {
  process.exit(EXIT_CODES[signal])
}
