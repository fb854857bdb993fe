/** Plays the part of Testcontainers and Docker for the manual's Java example. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect, createServer, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { freePort } from '../../common/testing/net.ts'
import { LongProcess, runProgramOk } from '../../common/testing/process.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { example } from './manual.ts'

/** `chroot`: the arguments that run the image's entrypoint in `root`. */
export async function assertServesBehindMappedPort(chroot: readonly string[], root: string): Promise<void> {
  const java = example('java')
  const argumentOf = (call: RegExp): string => call.exec(java)?.[1] ?? assert.fail(`the example lacks ${call.source}`)
  const command = argumentOf(/withCommand\("(.*)"\)/).split(' ')
  const env = Object.fromEntries(
    java.matchAll(/withEnv\("(.*)", "(.*)"\)/g).map(([, name = '', value = '']) => [name, value] as const),
  )
  const readyPattern = new RegExp(`^${argumentOf(/forLogMessage\("(.*)"/)}$`)
  // A container would have a network and a volume of its own.
  const port = await freePort()
  const isolation = ['--host', '127.0.0.1', '--port', `${port}`, '--http-port', '0', '--data-dir', '/tmp/mapped']
  const log: string[] = []
  const onLine = (line: string): void => void log.push(line)
  const ottla = new LongProcess('chroot', [...chroot, ...command, ...isolation], { env, onLine, onErrorLine: onLine })
  const logged = (pattern: RegExp): Promise<string> =>
    waitFor(`${pattern.source} in the log`, 60_000, () => {
      assert.equal(ottla.exited, undefined, log.join('\n'))
      return log.find((line) => pattern.test(line))
    })
  // A client that disconnects ends its pipeline with an error. kcat reports any that matters.
  const forward = createServer((client) => pipeline(client, connect(port, '127.0.0.1'), client, () => undefined))
  try {
    await logged(/waiting for the advertised address/)
    await once(forward.listen(0, '127.0.0.1'), 'listening')
    const mapped = `127.0.0.1:${(forward.address() as AddressInfo).port}`
    writeFileSync(join(root, argumentOf(/copyFileToContainer\(.*, "(.*)"\)/)), `${mapped}\n`)
    await logged(readyPattern)

    const { stdout: metadata } = await runProgramOk('kcat', ['-b', mapped, '-L'])
    assert.ok(metadata.includes(`broker 0 at ${mapped}`), metadata)
    assert.match(metadata, /topic "orders" with 3 partitions/)
    const transactional = ['-X', 'transactional.id=checkout']
    await runProgramOk('kcat', ['-b', mapped, '-P', '-t', 'orders', ...transactional], { input: 'first\n' })
    const { stdout } = await runProgramOk('kcat', ['-b', mapped, '-G', 'g', '-o', 'beginning', '-c1', '-q', 'orders'])
    assert.equal(stdout, 'first\n')
  } finally {
    await ottla.stop()
    forward.close()
  }
}
