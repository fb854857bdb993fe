/** Command lines for the suite's own Java programs, in java/. */
import { readFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { runProgramOk } from '../../common/testing/process.ts'
import { cachedDirectory, hashOf } from '../../scripts/launchers/cache.ts'
import type { JarSetName } from '../../scripts/launchers/jars.ts'
import { classPathOf, JVM_FLAGS } from '../../scripts/launchers/java.ts'

const SOURCES = join(import.meta.dirname, 'java')

/** Arguments for `java` up to the main class. Fetches the jars and compiles `main`, a path from java/ without its extension. */
export async function compiledProgram(main: string, ...jarSets: JarSetName[]): Promise<string[]> {
  const mainClass = basename(main)
  const classPath = await classPathOf(jarSets)
  const source = resolve(SOURCES, `${main}.java`)
  const key = hashOf([readFileSync(source), readFileSync(join(SOURCES, 'JsonLines.java')), ...classPath])
  const flags = [...JVM_FLAGS.map((flag) => `-J${flag}`), '-proc:none', '-sourcepath', SOURCES]
  const classes = await cachedDirectory(`ecosystem-${mainClass}`, key, (directory) =>
    runProgramOk('javac', ['-d', directory, ...flags, '-cp', classPath.join(':'), source]),
  )
  return [...JVM_FLAGS, '-cp', [...classPath, classes].join(':'), mainClass]
}
