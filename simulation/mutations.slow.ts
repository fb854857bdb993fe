import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { MUTATIONS } from './mutations.ts'

const SCRIPT = join(import.meta.dirname, 'mutated-run.ts')

describe('mutations', () => {
  const runs = new Map<number, Promise<{ error: Error | null; stdout: string }>>()
  const abort = new AbortController()
  after(() => abort.abort())

  const run = (index: number): Promise<{ error: Error | null; stdout: string }> => {
    const started =
      runs.get(index) ??
      new Promise((resolve) => {
        execFile(process.execPath, [SCRIPT, String(index)], { signal: abort.signal }, (error, stdout) =>
          resolve({ error, stdout }),
        )
      })
    runs.set(index, started)
    return started
  }

  for (const [index, { name, seeds }] of MUTATIONS.entries()) {
    it(`finds, within ${seeds} seeds: ${name}`, async function () {
      this.timeout(600_000)
      // The following mutations run meanwhile on the other cores.
      for (let next = index + 1; next < Math.min(MUTATIONS.length, index + availableParallelism()); next++)
        void run(next)
      const { error, stdout } = await run(index)
      assert.ifError(error)
      assert.notEqual(JSON.parse(stdout), null, 'not found')
    })
  }
})
