import assert from 'node:assert/strict'
import type { RequestListener } from 'node:http'
import { silentLogger } from '../../common/logger.ts'
import { WebServer } from './web-server.ts'

const HOST = '127.0.0.1'

describe('the web port', () => {
  let web: WebServer
  let loads: string[]
  let port: number

  const answering = (text: string) => (): Promise<RequestListener> => {
    loads.push(text)
    return Promise.resolve((_request, response) => response.end(text))
  }
  const ask = async (): Promise<string> => (await fetch(`http://${HOST}:${port}/`)).text()

  beforeEach(async () => {
    loads = []
    web = new WebServer(silentLogger, answering('first'))
    port = await web.listen(HOST, 0)
  })
  afterEach(() => web.close())

  it('loads what answers with the first request', async () => {
    assert.deepEqual(loads, [])
    assert.deepEqual([await ask(), await ask()], ['first', 'first'])
    assert.deepEqual(loads, ['first'])
  })

  it('loads it before, when it is told to, and once', async () => {
    web.replace(answering('second'))
    await web.load()
    assert.deepEqual(loads, ['second'])
    assert.equal(await ask(), 'second')
    assert.deepEqual(loads, ['second'])
  })
})
