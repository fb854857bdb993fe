import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { assertReadmeCommands } from '../../cli/shared/testing/readme.ts'
import { freePort } from '../../common/testing/net.ts'
import { LongProcess, runProgramOk, type LongProcessOptions } from '../../common/testing/process.ts'

const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd']

/** Runs an `ottla start` command line, produces with every codec, consumes in a group, follows the README, and loads the web page. */
export async function assertRoundTrip(
  command: string,
  args: readonly string[],
  options: LongProcessOptions = {},
): Promise<void> {
  const port = await freePort(2)
  const flags = ['--port', `${port}`, '--http-port', `${port + 1}`, '--set', 'group.initial.rebalance.delay.ms=0']
  const ready = Promise.withResolvers<string>()
  const ottla = new LongProcess(command, [...args, ...flags], { ...options, onLine: ready.resolve })
  try {
    assert.match(await Promise.race([ready.promise, ottla.exit.then(() => ottla.recentErrors())]), /Kafka clients at/)
    const broker = ['-b', `127.0.0.1:${port}`]
    const recordsOf = (codec: string): string => `${codec}\n`.repeat(200)
    for (const codec of CODECS) {
      await runProgramOk('kcat', [...broker, '-P', '-t', 'events', '-z', codec], { input: recordsOf(codec) })
    }
    const { stdout } = await runProgramOk('kcat', [...broker, '-G', 'readers', '-o', 'beginning', '-e', '-q', 'events'])
    assert.equal(stdout, CODECS.map(recordsOf).join(''))
    const topic = [...args.slice(0, args.indexOf('start')), 'topic']
    await runProgramOk(command, [...topic, 'produce', 'events', ...broker], { ...options, input: 'own' })
    const own = await runProgramOk(
      command,
      [...topic, 'consume', 'events', '--from-beginning', '-e', ...broker],
      options,
    )
    assert.equal(own.stdout, `${stdout}own\n`)
    await assertReadmeCommands(`127.0.0.1:${port}`, options, [command, ...topic.slice(0, -1)])
    for (const path of ['/', '/metrics', '/api/v1/topics']) {
      assert.equal((await fetch(`http://127.0.0.1:${port + 1}${path}`)).status, 200, path)
    }
  } finally {
    await ottla.stop()
  }
  assert.equal(ottla.exited?.code, 0, ottla.recentErrors())
}

/**
 * Runs an `ottla start` command line with a bucket on a mock, and waits for a signed request: the S3 thread and the SDK are
 * installed. `configFile` is written, and the command line must name it.
 */
export async function assertReachesBucket(
  command: string,
  args: readonly string[],
  configFile: string,
  options: LongProcessOptions = {},
): Promise<void> {
  const port = await freePort(3)
  const signed = Promise.withResolvers<string>()
  const bucket = createServer((request, response) => {
    signed.resolve(request.headers.authorization ?? '')
    response.writeHead(503).end()
  }).listen(port + 2, '127.0.0.1')
  const s3 = { bucket: 'bucket', endpoint: `http://127.0.0.1:${port + 2}`, forcePathStyle: true }
  writeFileSync(configFile, JSON.stringify({ port, httpPort: port + 1, tieredStorage: { s3 } }))
  const keys = { AWS_PROFILE: '', AWS_ACCESS_KEY_ID: 'dummy', AWS_SECRET_ACCESS_KEY: 'dummy' }
  const ottla = new LongProcess(command, args, {
    ...options,
    env: { ...options.env, ...keys, AWS_EC2_METADATA_DISABLED: 'true' },
    onErrorLine: (line) => {
      if (line.includes('"reason"')) signed.resolve(line)
    },
  })
  try {
    assert.match(await Promise.race([signed.promise, ottla.exit.then(() => ottla.recentErrors())]), /Credential=dummy/)
  } finally {
    await ottla.stop()
    bucket.close().closeAllConnections()
  }
}
