import assert from 'node:assert/strict'
import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../../common/testing/net.ts'
import type { ConnectCluster } from '../../crds/types/connect.ts'
import { RestClient } from '../../operator/kubernetes/connect/rest-client.ts'
import { CONFIG_DIR, REST_PORT, SECRETS_DIR } from '../../operator/resources/connect/names.ts'
import { restAuthorization, workerFiles } from '../../operator/resources/connect/worker-config.ts'
import { javaProgram } from '../../scripts/launchers/java.ts'
import { killServer, startServer } from '../../scripts/launchers/server.ts'
import { until, untilEqual, values, type Client } from './client.ts'
import { defer, newDirectory, sourceKafka } from './hooks.ts'
import { Ottla } from './ottla.ts'

const TOPICS = { configTopic: 'adopted-configs', offsetTopic: 'adopted-offsets', statusTopic: 'adopted-status' }
const ADOPT = { groupId: 'old-connect', ...TOPICS }
const CONFIG = {
  'value.converter': 'org.apache.kafka.connect.storage.StringConverter',
  'plugin.discovery': 'service_load',
  'offset.flush.interval.ms': '500',
}

/** With the operator's files; only the pod's paths and address are replaced. */
async function startWorker({ bootstrap }: Client): Promise<{ rest: RestClient; stop: () => Promise<void> }> {
  const directory = newDirectory('connect')
  const address = `127.0.0.1:${await freePort()}`
  const access = { groupId: ADOPT.groupId, client: { 'bootstrap.servers': bootstrap }, restPassword: 'test' }
  const spec: ConnectCluster['spec'] = { image: '', workers: 1, adopt: ADOPT, config: CONFIG }
  for (const [name, text] of Object.entries(workerFiles({ spec } as ConnectCluster, access)))
    writeFileSync(
      join(directory, name),
      text.replace(CONFIG_DIR, directory).replace(SECRETS_DIR, directory).replace(`//:${REST_PORT}`, `//${address}`),
    )
  const rest = new RestClient({
    address,
    authorization: restAuthorization(access),
    signal: new AbortController().signal,
    fetch,
  })
  const flags = ['-Dlog4j2.configurationFile=log4j2.properties', '-Djava.security.auth.login.config=jaas.conf']
  const program = await javaProgram('org.apache.kafka.connect.cli.ConnectDistributed', 'connect')
  const worker = await startServer(
    ['java', ...flags, ...program, 'worker.properties'],
    directory,
    { POD_HOST: '127.0.0.1' },
    () => rest.info('lines').then(() => rest.names()),
  )
  defer(() => killServer(worker))
  return { rest, stop: () => killServer(worker) }
}

describe('a ConnectCluster that adopts promoted topics', () => {
  it('resumes a source connector where it was on Kafka', async () => {
    const kafka = await sourceKafka()
    const [topic, file] = ['adopted-lines', join(newDirectory('input'), 'lines.txt')]
    for (const name of Object.values(TOPICS)) await kafka.client.createTopic(name, 1, { 'cleanup.policy': 'compact' })
    await kafka.client.createTopic(topic)
    writeFileSync(file, 'a\nb\n')
    const old = await startWorker(kafka.client)
    await old.rest.create('lines', { 'connector.class': 'FileStreamSource', file, topic }, 'running')
    await until('the position to be stored', async () =>
      values(await kafka.client.read(TOPICS.offsetTopic)).includes('{"position":4}'),
    )
    await old.stop()
    appendFileSync(file, 'c\n')

    const ottla = await Ottla.start()
    ottla.mirror({ name: 'kafka', source: kafka.login(), topics: ['adopted-*'] })
    await ottla.promote('kafka', [topic, ...Object.values(TOPICS)], '--quiet-time', '1')
    const { rest } = await startWorker(ottla.client)
    await untilEqual('the lines', async () => values(await ottla.client.read(topic)), ['a', 'b', 'c'])
    assert.deepEqual(await rest.names(), ['lines'])
  })
})
