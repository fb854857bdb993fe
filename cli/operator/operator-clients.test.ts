import assert from 'node:assert/strict'
import { silentLogger } from '../../common/logger.ts'
import type { ApiKind } from '../../store/kubernetes/api-client.ts'
import type { Connection } from '../../store/kubernetes/connection.ts'
import { createOperatorClients } from './operator-clients.ts'

const POD: ApiKind<unknown> = { apiVersion: 'v1', kind: 'Pod', plural: 'pods' }

/** Requests come as far as their budget lets them. */
const connection: Connection = {
  server: 'http://127.0.0.1:1',
  namespace: 'kafka',
  credentials: () => Promise.reject(new Error('none')),
  forget: () => undefined,
}

describe("the operator's clients of the Kubernetes API", () => {
  it('judge brokers at once while the brokers of many Clusters restart', async () => {
    const clients = createOperatorClients({ connection }, silentLogger)
    const ref = { namespace: 'kafka', name: 'a' }
    let looks = 0
    const all = Array.from({ length: 1200 }, () => clients.looks.get(POD, ref).catch(() => looks++))
    await assert.rejects(clients.elections.get(POD, ref), /no credentials/)
    assert.ok(looks < 1200)
    await Promise.all(all)
    clients.close()
  })
})
