/** How to start the Flink and Spark jobs of java/, and read what they leave in their directory. */
import { globSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'

/** Of the Flink job, named after their sink's TransactionNamingStrategy. */
export const SINK_TOPICS = ['INCREMENTING', 'POOLING']

export function latestCheckpoint(directory: string): { id: number; path: string } | undefined {
  return globSync('checkpoints/*/chk-*/_metadata', { cwd: directory })
    .map((path) => ({ id: Number(/chk-(\d+)/.exec(path)?.[1]), path }))
    .sort((a, b) => b.id - a.id)[0]
}

const OPENED_PACKAGES = ['sun.nio.ch', 'java.nio', 'java.lang.invoke', 'sun.util.calendar']
export const SPARK_FLAGS = OPENED_PACKAGES.map((name) => `--add-opens=java.base/${name}=ALL-UNNAMED`)
export const SPARK_ENV = { SPARK_LOCAL_IP: '127.0.0.1' }

function linesOf(path: string): string[] {
  return readFileSync(path, 'utf8')
    .split('\n')
    .filter((line) => line !== '')
}

/** Only files listed in the sink's log count. Each log file starts with a version line; compacted ones repeat entries. */
export function readFileSink(directory: string): string[] {
  const entries = globSync(join(directory, '_spark_metadata', '[0-9]*'))
    .filter((path) => /^\d+(\.compact)?$/.test(basename(path)))
    .flatMap((path) => linesOf(path).slice(1))
  const names = new Set(entries.map((entry) => basename((JSON.parse(entry) as { path: string }).path)))
  return [...names].flatMap((name) => linesOf(join(directory, name)))
}
