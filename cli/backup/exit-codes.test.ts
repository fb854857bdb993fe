import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { mock } from 'node:test'
import { answerJson, startFakeApiServer, type FakeApiServer } from '../../store/testing/fake-api-server.ts'
import { writeKubeconfig } from '../../store/testing/kubeconfig.ts'
import { Ottla } from '../shared/testing/run-ottla.ts'
import { apiKind, type SavedKind } from './saved-object.ts'

describe('the exit codes of backup and restore', () => {
  const ottla = new Ottla()
  /** One of each kind, by its plural. */
  const objects = new Map<string, object | 'forbidden'>()
  let server: FakeApiServer
  let directory: string

  function put(kind: SavedKind, name: string, spec: object, more: object = {}): void {
    const { apiVersion, plural } = apiKind(kind)
    const metadata = { name, ...(!/^(Namespace|PersistentVolume)$/.test(kind) && { namespace: 'kafka' }) }
    objects.set(plural, { apiVersion, kind, metadata, spec, ...more })
  }

  before(async () => {
    server = await startFakeApiServer(({ url = '' }, _body, response) => {
      const [, plural = '', name] = /\/v1\w*(?:\/namespaces\/kafka)?\/(\w+)(?:\/([\w-]+))?/.exec(url) ?? []
      const found = objects.get(plural)
      if (found === 'forbidden') answerJson(response, 403, { kind: 'Status', reason: 'Forbidden' })
      else if (name)
        answerJson(
          response,
          found ? 200 : 404,
          found ?? { kind: 'Status', reason: 'NotFound', message: 'not found', details: { name } },
        )
      else answerJson(response, 200, { metadata: { resourceVersion: '1' }, items: found ? [found] : [] })
    })
    directory = mkdtempSync(join(tmpdir(), 'ottla-backup-'))
    mock.property(process, 'env', { KUBECONFIG: writeKubeconfig(directory, { server: server.connection.server }) })
  })

  after(async () => {
    mock.reset()
    await server.close()
    rmSync(directory, { recursive: true })
  })

  beforeEach(() => {
    objects.clear()
    put('Namespace', 'kafka', {})
    put('Cluster', 'ottla', {})
    put('User', 'app', {})
  })

  it('is 3 for a partial backup, which is written all the same', async () => {
    objects.set('mirrors', 'forbidden')
    assert.match(await ottla.exits(3, 'backup -', /Mirrors of kafka are not saved.*is partial/s), /"kind":"User"/)
    objects.delete('mirrors')
    put('Cluster', 'ottla', { security: {} })
    const output = await ottla.exits(3, `backup ${directory}/file --json`, /ottla-ca .* does not exist/)
    assert.partialDeepStrictEqual(JSON.parse(output), { saved: { Cluster: 1, User: 1 }, isPartial: true })
  })

  it('is 3 for a restore that leaves out a volume, a User or the records in the bucket', async () => {
    const claimRef = { namespace: 'kafka', name: 'data-ottla-0' }
    put('PersistentVolume', 'old', { claimRef }, { status: { phase: 'Bound' } })
    const backup = await ottla.exits(0, 'backup -', /Saved/)
    put('PersistentVolumeClaim', claimRef.name, { volumeName: 'new', dataSource: { kind: 'VolumeSnapshot' } })
    await ottla.exits(0, 'restore -', /^Using \S+\n$/, backup)
    put('PersistentVolumeClaim', claimRef.name, { volumeName: 'new' })
    await ottla.exits(3, 'restore -', /leaves out PersistentVolumeClaim kafka\/data-ottla-0:/, backup)
    await ottla.exits(3, 'restore - --from-bucket id', /leaves out Cluster kafka\/ottla:/, backup)
    put('User', 'app', { acls: [] })
    const output = await ottla.exits(3, 'restore - --no-volumes --json', /leaves out User kafka\/app:/, backup)
    assert.partialDeepStrictEqual(JSON.parse(output), { unrestored: ['User kafka/app'], applied: true })
  })
})
