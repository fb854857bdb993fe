import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { LongProcess, runProgram } from '../common/testing/process.ts'

/** Sends the signal when the first module of the program is loaded. */
const PRELOADED = `
  import { registerHooks } from 'node:module'
  const load = (url, context, next) => {
    if (url.endsWith('/program.ts')) process.kill(process.pid, 'SIGTERM')
    return next(url, context)
  }
  registerHooks({ load })`

describe('the ottla program', () => {
  it('handles a signal that comes while it is loaded: in a container it would be lost else', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'ottla-main-'))
    const preload = `data:text/javascript,${encodeURIComponent(PRELOADED)}`
    const main = join(import.meta.dirname, 'main.ts')
    const options = ['--data-dir', folder, '--port', '0', '--http-port', '0']
    const { signal } = await new LongProcess(process.execPath, ['--import', preload, main, 'start', ...options]).exit
    assert.equal(signal, null)
    await rm(folder, { recursive: true })
  })

  it('fails if a file takes only a part of its output', async () => {
    const cwd = await mkdtemp(join(tmpdir(), 'ottla-main-'))
    const args = [
      '-c',
      'ulimit -f 1; "$@" --help > output',
      'sh',
      process.execPath,
      join(import.meta.dirname, 'main.ts'),
    ]
    const { status, stderr } = await runProgram('sh', args, { cwd, env: { NODE_DISABLE_COMPILE_CACHE: '1' } })
    await rm(cwd, { recursive: true })
    assert.match(stderr, /^ottla: cannot write the output: EFBIG/)
    assert.equal(status, 1)
  })

  it('says where it is so that it can be copied, also with an IPv6 address', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'ottla-main-'))
    const main = join(import.meta.dirname, 'main.ts')
    const options = ['--data-dir', folder, '--host', '::1', '--port', '0', '--http-port', '0', '--log-level', 'error']
    const ready = Promise.withResolvers<string>()
    const ottla = new LongProcess(process.execPath, [main, 'start', ...options], { onLine: ready.resolve })
    try {
      const line = await Promise.race([ready.promise, ottla.exit.then(() => ottla.recentErrors())])
      assert.match(line, /Kafka clients at \[::1\]:\d+, .* web at http:\/\/\[::1\]:\d+$/)
    } finally {
      await ottla.stop()
      await rm(folder, { recursive: true })
    }
  })
})
