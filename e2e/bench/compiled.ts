/** The benchmark runs compiled JavaScript, as the package and the image do. Node's TypeScript loader adds 30 MB to each process. */
import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'

import { e2eFolder, rootFolder } from '../lib/paths.ts'
import { runProgramOk } from '../../common/testing/process.ts'

let compiled: Promise<string> | undefined

/** Compiles this checkout once per run. */
export function compiledCheckout(): Promise<string> {
  return (compiled ??= compile())
}

async function compile(): Promise<string> {
  const directory = join(e2eFolder, '.cache', 'compiled')
  rmSync(directory, { recursive: true, force: true })
  const tsc = join(rootFolder, 'node_modules', 'typescript', 'bin', 'tsc')
  const project = join(import.meta.dirname, 'tsconfig.compiled.json')
  await runProgramOk(process.execPath, [tsc, '-p', project, '--outDir', directory, '--noCheck'])
  const page = 'broker/web/page'
  cpSync(join(rootFolder, page), join(directory, page), { recursive: true })
  return directory
}
