/** What librdkafka does when a batch gets a retriable error while the next one is in flight. Kafka's results differ from Ottla's. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net'
import { join } from 'node:path'

import { runProgramOk } from '../../common/testing/process.ts'
import { topicName, world } from './world.ts'

function onFrames(socket: Socket, listener: (frame: Buffer) => void): void {
  let bytes = Buffer.alloc(0)
  socket.on('data', (chunk: Buffer) => {
    bytes = Buffer.concat([bytes, chunk])
    while (bytes.length >= 4 && bytes.length >= 4 + bytes.readInt32BE(0)) {
      const frame = bytes.subarray(0, 4 + bytes.readInt32BE(0))
      bytes = bytes.subarray(frame.length)
      listener(frame)
    }
  })
}

/** As Metadata encodes it. */
function endpoint(port: number): Buffer {
  return Buffer.concat([Buffer.from('127.0.0.1'), Buffer.from([0, 0, port >> 8, port & 255])])
}

/**
 * A proxy that damages the batch `refused` once, which causes the retriable CORRUPT_MESSAGE. When the broker has answered all
 * three batches, it passes on the responses except that for `unanswered`, and closes the connection.
 */
function createProxy(brokerPort: number): Server {
  const unseen = new Set(['refused', 'pipelined', 'unanswered'])
  const proxy = createServer((client) => {
    const broker = connect(brokerPort, '127.0.0.1')
    const valueByCorrelationId = new Map<number, string>()
    const held = new Map<string, Buffer>()
    for (const socket of [client, broker]) {
      socket.on('error', () => socket.destroy())
      socket.on('close', () => (socket === client ? broker : client).destroy())
    }
    onFrames(client, (request) => {
      const value = [...unseen].find((each) => request.includes(each))
      if (value !== undefined && unseen.delete(value)) valueByCorrelationId.set(request.readInt32BE(8), value)
      if (value === 'refused') request.write('R', request.indexOf(value))
      broker.write(request)
    })
    onFrames(broker, (response) => {
      const value = valueByCorrelationId.get(response.readInt32BE(4))
      if (value === undefined) {
        const position = response.indexOf(endpoint(brokerPort))
        if (position >= 0) endpoint((proxy.address() as AddressInfo).port).copy(response, position)
        client.write(response)
      } else if (held.set(value, response).size === 3) {
        held.delete('unanswered')
        client.end(Buffer.concat([...held.values()]))
      }
    })
  })
  return proxy
}

/** Returns the values in both partitions, after the producer has reported all of them as delivered. */
async function produceThroughProxy(...flags: string[]): Promise<string[]> {
  const { broker, installed, java } = world()
  const topic = await world().createTopic(topicName('retries'), { partitions: 2 })
  const proxy = createProxy(broker.port).listen(0, '127.0.0.1')
  await once(proxy, 'listening')
  try {
    const script = join(import.meta.dirname, 'clients', 'librdkafka-pipeline.mjs')
    const args = [script, `127.0.0.1:${(proxy.address() as AddressInfo).port}`, topic, ...flags]
    const options = { env: { OTTLA_E2E_CLIENTS: installed.npmFolder }, timeoutMs: 60_000 }
    const { stdout, stderr } = await runProgramOk(installed.nativeNode, args, options)
    assert.match(stdout, /^(\w+ delivered\n){3,5}$/, stderr)
  } finally {
    proxy.close()
  }
  const values: string[] = []
  for (const partition of [0, 1]) {
    const records = await java.read({ topic, partition, offset: 0, count: 4, timeoutMs: 3000 })
    values.push(records.map(({ value }) => Buffer.from(value ?? '', 'base64').toString()).join(' '))
  }
  return values
}

describe('librdkafka, with a refused batch in flight', () => {
  it('keeps its epoch, and so writes the batch of another partition once', async () => {
    const other = world().broker.kind === 'kafka' ? 'earlier unanswered unanswered' : 'earlier unanswered'
    assert.deepEqual(await produceThroughProxy('--known'), ['earlier refused pipelined', other])
  })

  it('does not lose its first batch', async () => {
    const first = world().broker.kind === 'kafka' ? 'pipelined' : 'refused pipelined'
    assert.deepEqual(await produceThroughProxy(), [first, 'unanswered'])
  })
})
