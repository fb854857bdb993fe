import { Arguments } from '../../shared/arguments.ts'
import type { Environment } from '../kafka-environment.ts'
import { resolveStartOptions, START_OPTIONS, type StartOptions } from '../start-options.ts'

export async function parseStartOptions(
  words: readonly string[],
  environment: Environment = process.env,
): Promise<StartOptions> {
  return await resolveStartOptions(new Arguments('start', START_OPTIONS, words), environment)
}
