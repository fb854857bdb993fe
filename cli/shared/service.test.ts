import assert from 'node:assert/strict'
import { join } from 'node:path'
import { LongProcess } from '../../common/testing/process.ts'

const SERVICE = join(import.meta.dirname, 'service.ts')

/** Runs a service in a process of its own, as it ends that; `start` is what comes after its first part has started. */
async function stopWhile(start: string): Promise<{ readonly code: number | null; readonly lines: readonly string[] }> {
  const lines: string[] = []
  const program = `
    import { runService } from ${JSON.stringify(SERVICE)}
    const say = (text) => process.stdout.write(text + '\\n')
    const logger = { info: () => {}, warn: () => {}, error: () => {}, debug: () => {}, child: () => logger }
    const run = async (closers) => {
      const running = setInterval(() => {}, 1000)
      closers.push(() => { clearInterval(running); say('closed') })
      say('begun')
      ${start}
    }
    process.exitCode = (await runService({ logger, run, explain: (error) => error })).exitCode
    say('returned')`
  const service: LongProcess = new LongProcess(process.execPath, ['--input-type=module', '-e', program], {
    onLine: (line) => {
      lines.push(line)
      if (line === 'begun') service.signal('SIGTERM')
    },
  })
  const { code } = await service.exit
  return { code, lines }
}

describe('a service', () => {
  it('stops in order when it is told to', async () => {
    assert.deepEqual(await stopWhile(''), { code: 0, lines: ['begun', 'closed', 'returned'] })
  })

  it('takes a signal that npm repeats for one, and a later one for an order to exit', async () => {
    const repeatedAfter = (ms: number): string =>
      `performance.now = () => 0; closers.push(() => { performance.now = () => ${ms}; process.emit('SIGTERM') })`
    assert.deepEqual(await stopWhile(repeatedAfter(10)), { code: 0, lines: ['begun', 'closed', 'returned'] })
    assert.deepEqual(await stopWhile(repeatedAfter(1000)), { code: 1, lines: ['begun'] })
  })

  it('fails if a part of an interrupted start does not stop cleanly', async () => {
    const start = 'closers.push(() => { throw new Error() }); await new Promise(() => {})'
    assert.deepEqual(await stopWhile(start), { code: 1, lines: ['begun', 'closed'] })
  })

  it('undoes what had begun when it is stopped while it starts, and starts no further', async () => {
    assert.deepEqual(await stopWhile('await new Promise(() => {})'), { code: 0, lines: ['begun', 'closed'] })
  })
})
