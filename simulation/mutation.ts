/** A deliberate bug: an edit of production code at load time, and the harm by which the simulator has to notice it. */

export interface SourceEdit {
  /** Relative to the root of the repository. */
  readonly file: string
  /** Has to be in the file exactly once. */
  readonly find: string
  readonly replace: string
}

export interface Mutation extends SourceEdit {
  readonly name: string
  /** Removes a second guard against the same harm, from another file. */
  readonly also?: SourceEdit
  /** The drill or random run that has to find it, by its name in `scenarios.ts`. */
  readonly scenario: string
  /** What the scenario has to violate, as `invariantOf` names it. */
  readonly invariant: string
  /** How many seeds are tried at most, from 1 on; default: 20. */
  readonly seeds?: number
}

/** A seed that failed with a mutation. A crash has no invariant. */
export interface Failure {
  readonly seed: number
  readonly invariant?: string | undefined
  readonly text: string
}

export function editsOf(mutation: Mutation): SourceEdit[] {
  return mutation.also === undefined ? [mutation] : [mutation, mutation.also]
}

/** A mutation counts only if a seed violates the expected invariant with it, and passes without it. */
export async function judge(
  { scenario, invariant }: Pick<Mutation, 'scenario' | 'invariant'>,
  failures: readonly Failure[],
  runControl: (scenario: string, seed: number) => Promise<string | undefined>,
): Promise<{ isCaught: boolean; text: string }> {
  const found = failures.find((failure) => failure.invariant === invariant)
  if (found === undefined) {
    const others = failures.slice(0, 3).map(({ seed, text }) => `\nseed ${seed}: ${text}`)
    return { isCaught: false, text: `no seed of ${scenario} violates "${invariant}"${others.join('')}` }
  }
  const run = `${scenario}, seed ${found.seed}`
  const controlFailure = await runControl(scenario, found.seed)
  return controlFailure === undefined
    ? { isCaught: true, text: `${run} violates "${invariant}"` }
    : { isCaught: false, text: `${run} also fails without the mutation: ${controlFailure}` }
}
