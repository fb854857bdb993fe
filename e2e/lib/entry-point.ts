import { existsSync } from 'node:fs'
import { join } from 'node:path'

/** The file of a program such as `cli/main`, in a checkout of sources or in a compiled one. */
export function entryPoint(checkout: string, program: string): string {
  const compiled = join(checkout, `${program}.js`)
  return existsSync(compiled) ? compiled : join(checkout, `${program}.ts`)
}
