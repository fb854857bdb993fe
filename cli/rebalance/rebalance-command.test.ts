import assert from 'node:assert/strict'
import { createApiClient } from '../../store/kubernetes/api-client.ts'
import { answerJson, startFakeApiServer, type FakeApiServer } from '../../store/testing/fake-api-server.ts'
import { runCommand } from '../program.ts'
import { Ottla } from '../shared/testing/run-ottla.ts'
import { kubernetesTarget } from './kubernetes-target.ts'
import { previewText } from './rebalance-text.ts'

describe('ottla rebalance', () => {
  let server: FakeApiServer
  let clusters: object[]
  let status: number

  before(async () => {
    server = await startFakeApiServer(({ url = '' }, _body, response) => {
      if (/\/clusters\b/.test(url)) answerJson(response, 200, { metadata: { resourceVersion: '1' }, items: clusters })
      else answerJson(response, status, { error: { message: 'Refused.' } })
    })
  })
  after(() => server.close())

  it('refuses wrong options, an older broker and a user without rights', async () => {
    for (const [args, answer, message] of [
      [['--execute', '--cancel'], 500, /--execute and --cancel cannot be combined/],
      [['now'], 500, /expected only options/],
      [['--timeout', '0'], 500, /from 1 to/],
      [['-n', 'kafka'], 500, /--namespace and --http cannot be combined/],
      [[], 404, /release that cannot rebalance/],
      [['--execute'], 403, /^refused/],
    ] as const) {
      status = answer
      await assert.rejects(runCommand(['rebalance', ...args, '--http', server.connection.server]), {
        name: 'UsageError',
        message,
      })
    }
  })

  it('exits with 0 only if the rebalance has left nothing to do', async () => {
    for (const [exitCode, ending] of [
      [0, { state: 'Done' }],
      [3, { state: 'Done', message: 'The volume of broker 0 stays over 85% full.' }],
      [1, { state: 'Cancelled' }],
    ] as const) {
      const rebalance = { id: 'a', moveCount: 0, ...ending }
      const broker = await startFakeApiServer((_request, _body, response) =>
        answerJson(response, 200, { requests: { execute: 'a' }, rebalance }),
      )
      const ottla = new Ottla('--http', broker.connection.server)
      const output = await ottla
        .exits(exitCode, 'rebalance --execute -o json', /Following/)
        .finally(() => broker.close())
      assert.deepEqual(JSON.parse(output), rebalance)
    }
  })

  it('explains a missing Cluster, CRD or right on Kubernetes', async () => {
    const client = createApiClient({ connection: server.connection, fieldManager: 'test' })
    try {
      clusters = []
      await assert.rejects(
        kubernetesTarget(client, 'kafka'),
        /UsageError: there is no Cluster in the namespace 'kafka'/,
      )
      clusters = [{ metadata: { name: 'ottla' } }]
      const target = await kubernetesTarget(client, 'kafka')
      status = 404
      await assert.rejects(target.read(), /UsageError: Ottla's CRDs are missing/)
      status = 403
      await assert.rejects(target.write({ action: 'execute', id: 'a' }), /UsageError: you need the rights/)
    } finally {
      client.close()
    }
  })

  it('prints the moves, the load before and after, and the obstacles', () => {
    const broker = { brokerId: 0, replicas: 2, leaders: 1, bytesInPerSecond: 0, bytesOutPerSecond: 10 }
    const load = (sizeBytes: number, disk: number) => ({
      brokers: [{ ...broker, sizeBytes, capacityBytes: 4096 }],
      skew: { disk, bytesIn: 1, bytesOut: 1 },
    })
    const moves = [
      { partition: 'a-0', from: [0, 1], to: [2, 1], bytes: 1024, goal: 'Disk' },
      { partition: 'a-1', from: [0, 1], to: [1, 0], bytes: 0, goal: 'BytesOut' },
    ] as const
    const preview = { id: 'a', moveCount: 3, bytes: 1024, moves, before: load(2048, 1.6), after: load(1024, 1.1) }
    assert.equal(
      previewText({ ...preview, obstacles: ['\u001b[2J'] }, 'ottla rebalance -n k').replace(/ {2,}/g, '|'),
      `partition|replicas|to copy|goal
a-0|0,1 -> 2,1|1 KiB|Disk
a-1|0,1 -> 1,0|leader only|BytesOut
and 1 more

broker|replicas|leaders|disk|in/s|out/s
0|2|1|2 KiB (50%) -> 1 KiB (25%)|0 B|10 B
max/mean|1.60 -> 1.10|1.00|1.00

Obstacle: ?[2J

A rebalance would make 3 moves and copy 1 KiB. To run it: ottla rebalance -n k --execute
`,
    )
  })
})
