import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../common/logger.ts'
import { createApiClient } from '../kubernetes/api-client.ts'
import { answerJson, startFakeApiServer } from '../testing/fake-api-server.ts'
import { FileVerifierStore } from './file-verifier-store.ts'
import { createVerifier, formatVerifier, newVerifierId } from './scram-verifier.ts'
import { SecretVerifierStore } from './secret-verifier-store.ts'
import { MAX_VERIFIERS } from './verifier-store.ts'

describe('verifier stores', () => {
  it('keep private files, and skip a damaged one', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'ottla-verifiers-'))
    try {
      const verifier = await createVerifier('CN=Zoë 100%\n', 'secret')
      const [kept, removed] = [newVerifierId(), newVerifierId()]
      const store = new FileVerifierStore(directory, silentLogger)
      await Promise.all([store.add(kept, verifier), store.add(removed, verifier), store.remove([removed, 'unknown'])])
      writeFileSync(join(directory, newVerifierId()), formatVerifier(verifier).slice(0, -8))
      assert.deepEqual(await new FileVerifierStore(directory, silentLogger).read(), new Map([[kept, verifier]]))
      assert.equal(statSync(join(directory, kept)).mode & 0o777, 0o600)
    } finally {
      rmSync(directory, { recursive: true })
    }
  })

  it('patch single keys of the Secret, up to a limit that fits in it', async () => {
    const verifier = await createVerifier('a'.repeat(64), 'secret')
    const encoded = Buffer.from(formatVerifier(verifier)).toString('base64')
    const data: Record<string, string> = { a: encoded, damaged: 'AAAA' }
    const patches: unknown[] = []
    const server = await startFakeApiServer((request, body, response) => {
      if (request.headers['content-type'] === 'application/merge-patch+json') patches.push(JSON.parse(body))
      answerJson(response, 200, { metadata: {}, data })
    })
    const client = createApiClient({ connection: server.connection, fieldManager: 'test' })
    try {
      const store = new SecretVerifierStore(client, { namespace: 'kafka', name: 's' }, silentLogger)
      assert.deepEqual(await store.read(), new Map([['a', verifier]]))
      await store.add('b', verifier)
      await store.remove(['a'])
      assert.deepEqual(patches, [{ data: { b: encoded } }, { data: { a: null } }])
      for (let i = 2; i < MAX_VERIFIERS; i++) data[i] = ''
      await assert.rejects(store.add('c', verifier), /at most 2000 passwords/)
      assert.ok(MAX_VERIFIERS * formatVerifier(verifier).length < 2 ** 20)
    } finally {
      client.close()
      await server.close()
    }
  })
})
