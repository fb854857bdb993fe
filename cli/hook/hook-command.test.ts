import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ApiClient, ApiInput, ApiRequest } from '../../store/kubernetes/api-client.ts'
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
    } finally {
      await rm(folder, { recursive: true })
    }
  })
  it('stops the operator though a pod of it was evicted, which stays for as long as its Deployment does', async () => {
    const phases = ['Failed', 'Running']
    const requests: string[] = []
    const request = ({ method, path, body }: ApiRequest): Promise<unknown> => {
      requests.push(`${method} ${path} ${JSON.stringify(body)}`)
      return Promise.resolve({})
    }
    const list = (): Promise<unknown> => {
      const items = phases.map((phase) => ({ status: { phase } }))
      phases.length = 1
      return Promise.resolve({ items })
    }
    const client = { request, list } as unknown as ApiClient
    await stopOperator(client, { namespace: 'ottla-system', name: 'ottla-operator' }, 'a=b')
    assert.deepEqual(requests, [
      'PATCH /apis/apps/v1/namespaces/ottla-system/deployments/ottla-operator/scale {"spec":{"replicas":0}}',
    ])
  })
})
