import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ApiClient, ApiInput } from '../../store/kubernetes/api-client.ts'
import { kubeconfigConnection } from '../../store/kubernetes/kubeconfig.ts'
import { LibraryTransport } from '../../store/kubernetes/library-transport.ts'
import { answerJson, startFakeApiServer } from '../../store/testing/fake-api-server.ts'
import { writeKubeconfig } from '../../store/testing/kubeconfig.ts'
import { applyCrds, stopOperator } from './hook-command.ts'

describe('ottla hook', () => {
  it('applies the CRDs of a folder', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'ottla-hook-'))
    try {
      await writeFile(join(folder, 'a.yaml'), 'kind: CustomResourceDefinition\nmetadata: { name: a }\n')
      await writeFile(join(folder, 'notes.txt'), 'no: crd')
      const applied: string[] = []
      const apply = (_kind: unknown, object: ApiInput): Promise<unknown> => {
        applied.push(`${object.kind} ${object.metadata.name}`)
        return Promise.resolve({})
      }
      assert.equal(await applyCrds({ apply } as unknown as ApiClient, folder), 1)
      assert.deepEqual(applied, ['CustomResourceDefinition a'])
      await rm(join(folder, 'a.yaml'))
      await assert.rejects(applyCrds({ apply } as unknown as ApiClient, folder), /no CRD was applied/)
    } finally {
      await rm(folder, { recursive: true })
    }
  })
  it('stops the operator though a pod of it was evicted, which stays for as long as its Deployment does', async () => {
    const phases = ['Failed', 'Running']
    const requests: string[] = []
    let scaleStatus = 200
    const server = await startFakeApiServer(({ method, url = '', headers }, body, response) => {
      if (headers.authorization !== 'Bearer secret') answerJson(response, 401, {})
      else if (method === 'PATCH') {
        requests.push(url, headers['content-type'] ?? '', body)
        answerJson(response, scaleStatus, {})
      } else {
        answerJson(response, 200, { items: phases.map((phase) => ({ status: { phase } })) })
        phases.length = 1
      }
    })
    const folder = await mkdtemp(join(tmpdir(), 'ottla-hook-'))
    try {
      const KUBECONFIG = writeKubeconfig(folder, { server: server.connection.server })
      const { configuration } = new LibraryTransport(kubeconfigConnection({ KUBECONFIG }))
      const stop = (): Promise<void> =>
        stopOperator(configuration, { namespace: 'ottla-system', name: 'ottla-operator' }, 'a=b')
      await stop()
      assert.deepEqual(requests, [
        '/apis/apps/v1/namespaces/ottla-system/deployments/ottla-operator/scale?fieldManager=ottla-chart',
        'application/merge-patch+json',
        '{"spec":{"replicas":0}}',
      ])
      scaleStatus = 404
      await stop()
      scaleStatus = 403
      await assert.rejects(stop(), /can't be stopped: .*403/)
    } finally {
      await server.close()
      await rm(folder, { recursive: true })
    }
  })
})
