/**
 * Regular expressions of topic names, as clients give them (KIP-848): in RE2's syntax, matched against whole names.
 *
 * They come from outside, so what they may cost is bounded: RE2 matches in time linear in the name, the pattern and the
 * program that it compiles to have a largest size, and matching many names is done in slices.
 */
import { RE2JS, RE2JSException, RE2JSSyntaxException } from 're2js'
import type { Clock } from '../../../../common/clock.ts'
import { ErrorCode, KafkaError } from '../../../protocol/error-codes.ts'

/** A list of more than a hundred names of topics is within it. */
const MAX_PATTERN_LENGTH = 4096
/** In instructions. The longest pattern without repetition is within it; the longest name then takes 0.2 s at the very worst. */
const MAX_PROGRAM_SIZE = 5000
/** Compiling takes milliseconds, and groups of one application have the same patterns. */
const MAX_CACHED_PATTERNS = 64
const SLICE_MS = 5

export interface TopicMatcher {
  matches(topicName: string): boolean
}

export class TopicRegexes {
  /** The one that was used last stands last. */
  readonly #compiled = new Map<string, TopicMatcher>()

  /** Throws INVALID_REGULAR_EXPRESSION. */
  compile(pattern: string): TopicMatcher {
    const known = this.#compiled.get(pattern)
    if (known !== undefined) {
      this.#compiled.delete(pattern)
      this.#compiled.set(pattern, known)
      return known
    }
    const matcher = compile(pattern)
    this.#compiled.set(pattern, matcher)
    if (this.#compiled.size > MAX_CACHED_PATTERNS) {
      for (const oldest of this.#compiled.keys()) {
        this.#compiled.delete(oldest)
        break
      }
    }
    return matcher
  }
}

/**
 * Finds out which topics some patterns match, a slice of time at a time: one pattern after the other, so that one is compiled
 * at a time, and no more than one match between two looks at the clock.
 */
export class RegexResolution {
  readonly #clock: Clock
  readonly #matches: Iterator<void, void>
  readonly #matched = new Map<string, Set<string>>()

  /** `topicNames` is not read any more after the constructor has returned; `matcherOf` is called for a pattern when its turn comes. */
  constructor(
    clock: Clock,
    patterns: Iterable<string>,
    matcherOf: (pattern: string) => TopicMatcher,
    topicNames: Iterable<string>,
  ) {
    this.#clock = clock
    this.#matches = this.#run([...patterns], matcherOf, [...topicNames])
  }

  /** What each pattern matches: complete once all is done. */
  get matched(): ReadonlyMap<string, ReadonlySet<string>> {
    return this.#matched
  }

  /** Matches names for a few milliseconds. Returns whether all is done. */
  runSlice(): boolean {
    const endMs = this.#clock.monotonicMs() + SLICE_MS
    do {
      if (this.#matches.next().done === true) return true
    } while (this.#clock.monotonicMs() < endMs)
    return false
  }

  /** Yields after each pattern is compiled, and after each match. */
  *#run(
    patterns: readonly string[],
    matcherOf: (pattern: string) => TopicMatcher,
    topicNames: readonly string[],
  ): Generator<void, void> {
    for (const pattern of patterns) {
      const matcher = matcherOf(pattern)
      const matched = new Set<string>()
      this.#matched.set(pattern, matched)
      yield
      for (const name of topicNames) {
        if (matcher.matches(name)) matched.add(name)
        yield
      }
    }
  }
}

function compile(pattern: string): TopicMatcher {
  if (pattern.length > MAX_PATTERN_LENGTH) {
    throw invalid(pattern, `it is longer than ${MAX_PATTERN_LENGTH} characters`)
  }
  let compiled: RE2JS
  try {
    compiled = RE2JS.compile(pattern)
  } catch (error) {
    if (!(error instanceof RE2JSException)) throw error
    throw invalid(pattern, error instanceof RE2JSSyntaxException ? error.getDescription() : error.message, error)
  }
  if (compiled.programSize() > MAX_PROGRAM_SIZE)
    throw invalid(pattern, 'it is too complex; use fewer or smaller repetitions')
  return { matches: (topicName) => compiled.testExact(topicName) }
}

function invalid(pattern: string, why: string, cause?: Error): KafkaError {
  const shown = pattern.length > 200 ? `${pattern.slice(0, 200)}...` : pattern
  return new KafkaError(
    ErrorCode.INVALID_REGULAR_EXPRESSION,
    `SubscribedTopicRegex \`${shown}\` is not a valid regular expression: ${why}.`,
    { cause },
  )
}
