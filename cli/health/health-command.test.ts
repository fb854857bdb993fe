import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { runCommand } from '../program.ts'
import { CommandFailure, UsageError } from '../shared/errors.ts'
import { Ottla } from '../shared/testing/run-ottla.ts'

describe('ottla health', () => {
  it('fails with the reason while the broker starts, and when nothing listens', async () => {
    const server = createServer((request, response) => response.writeHead(503).end(`starting ${request.url}\n`))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const args = ['--http', `127.0.0.1:${(server.address() as AddressInfo).port}`]
    const fails = (message: RegExp): Promise<void> =>
      assert.rejects(
        runCommand(['health', ...args]),
        (error) => error instanceof CommandFailure && message.test(error.message),
      )
    await fails(/is not ready: starting \/readyz$/).finally(() => server.close())
    await fails(/cannot reach .*ECONNREFUSED/)
  })

  it('takes no other web server for a ready broker', async () => {
    const bodies = ['ok\n', '<!doctype html>']
    await using server = createServer((_request, response) => response.end(bodies.shift()))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const ottla = new Ottla('--http', `127.0.0.1:${(server.address() as AddressInfo).port}`)
    assert.deepEqual(await ottla.json('health'), { isReady: true })
    await ottla.exits(1, 'health', /not an Ottla web port/)
  })

  it('refuses unknown options and addresses', async () => {
    for (const args of [['--port', '1'], ['extra'], ['--http', 'a:b'], ['--http', 'https://127.0.0.1:1']])
      await assert.rejects(runCommand(['health', ...args]), UsageError)
  })
})
