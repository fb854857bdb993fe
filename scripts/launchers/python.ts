import { runProgramOk } from '../../common/testing/process.ts'
import { cachedDirectory, hashOf } from './cache.ts'
import { requireProgram } from './requirements.ts'

/** Returns a directory for `PYTHONPATH` with these packages from PyPI, which are installed into the cache on first use. */
export async function pythonPackages(kind: string, packages: readonly string[]): Promise<string> {
  requireProgram('python3', `Python's pip installs ${packages.join(' and ')}`, ['-m', 'pip', '--version'])
  const { stdout: version } = await runProgramOk('python3', ['--version'])
  return await cachedDirectory(kind, hashOf([...packages, version]), (target) =>
    runProgramOk('python3', ['-m', 'pip', 'install', '--only-binary', ':all:', '--target', target, ...packages], {
      timeoutMs: 600_000,
    }),
  )
}
