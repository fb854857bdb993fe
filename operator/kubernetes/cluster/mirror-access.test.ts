import assert from 'node:assert/strict'
import { loopbackCertificate } from '../../../common/testing/certificate.ts'
import {
  MIRROR_HOSTS_ANNOTATION,
  MIRROR_HOSTS_FILE,
  MIRROR_SECRET_LABEL,
  MIRROR_SECRETS_FILE,
  type MirrorSecret,
} from '../../../crds/types/mirror-access.ts'
import { copyOfSecret, MAX_MIRROR_SECRETS, mirrorHostsObject } from '../../resources/mirror-access.ts'
import { podTemplate } from '../../resources/pod-template.ts'
import type { Files } from '../../resources/security/names.ts'
import { secretObject } from '../../resources/security/objects.ts'
import { testCluster } from '../../resources/testing/test-cluster.ts'
import { kindOf, POD } from '../api.ts'
import { SECRET } from '../security/secrets.ts'
import { ref, SecureWorld } from '../testing/secure-world.ts'

const NAME = 'ottla-mirror-access'
const HOSTS = ['a.example:9093', 'b.example:9093']
const LOGIN = { username: 'me', password: 'hunter2' }
const OPTED_IN = {
  labels: { [MIRROR_SECRET_LABEL]: 'true' },
  annotations: { [MIRROR_HOSTS_ANNOTATION]: 'a.example:9093, *.a.example:*\n' },
}
const COPY = { name: 'old', hosts: ['a.example:9093', '*.a.example:*'], credentials: LOGIN }

describe('a Cluster with mirrorHosts', () => {
  let world: SecureWorld
  beforeEach(async () => {
    world = new SecureWorld({ mirrorHosts: HOSTS })
    await world.rounds(3)
  })

  const putSecret = (name: string, files: Files, metadata: object = OPTED_IN): void => {
    world.api.put(SECRET, secretObject({ ...ref(name), ...metadata }, files))
  }
  async function createMirror(secretName: string): Promise<void> {
    const spec = { source: { bootstrapServers: HOSTS, secretName }, topics: ['*'] }
    await world.store.create({ kind: 'Mirror', metadata: ref(secretName), spec })
  }
  async function copies(): Promise<MirrorSecret[]> {
    await world.rounds(1)
    return JSON.parse((await world.files(NAME))[MIRROR_SECRETS_FILE] ?? '') as MirrorSecret[]
  }
  async function hosts(): Promise<unknown> {
    const found = (await world.api.get(kindOf(mirrorHostsObject(testCluster())), ref(NAME))) as { data?: Files }
    return JSON.parse(found.data?.[MIRROR_HOSTS_FILE] ?? '')
  }
  const podAnnotations = async () => (await world.api.get(POD, ref('ottla-0')))?.metadata.annotations

  it('gives brokers only the credentials of Secrets that are named and opted in, without a restart', async () => {
    putSecret('old', { ...LOGIN, other: 'private' })
    putSecret('unnamed', LOGIN)
    putSecret('unlabelled', LOGIN, { annotations: OPTED_IN.annotations })
    for (const name of ['old', 'unlabelled', 'void']) await createMirror(name)
    const problem = `does not exist, or lacks the label ${MIRROR_SECRET_LABEL}`
    assert.deepEqual(await copies(), [COPY, { name: 'unlabelled', problem }, { name: 'void', problem }])
    const before = await podAnnotations()
    putSecret('old', { ...LOGIN, password: 'new' })
    assert.partialDeepStrictEqual(await copies(), [{ credentials: { password: 'new' } }])
    assert.notDeepEqual(await podAnnotations(), before)
    await world.change({ mirrorHosts: ['c.example:1'] })
    await world.rounds(3)
    assert.deepEqual([await hosts(), world.evictions()], [['c.example:1'], []])
  })

  it('withdraws a Secret that loses its label or its Mirror, and everything with the last host', async () => {
    putSecret('old', LOGIN)
    await createMirror('old')
    assert.deepEqual(await copies(), [COPY])
    putSecret('old', LOGIN, {})
    assert.doesNotMatch(JSON.stringify(await copies()), /hunter2/)
    putSecret('old', LOGIN)
    await world.store.delete('Mirror', ref('old'))
    assert.deepEqual(await copies(), [])
    await createMirror('old')
    assert.deepEqual(await copies(), [COPY])
    await world.change({ mirrorHosts: [], config: { 'no.such.config': 'refuses the spec' } })
    assert.deepEqual([await copies(), await hosts(), world.evictions()], [[], [], []])
  })

  it('stays ready without access to Secrets, and warns once a Mirror needs one', async () => {
    world.api.isAllowed = (_verb, plural) => plural !== 'secrets'
    const warnings = async (): Promise<number> => {
      await world.controller.reconcile()
      await world.time.advance(1000)
      return await world.eventCount('SecretsForbidden')
    }
    await world.change({ mirrorHosts: ['c.example:1'] })
    assert.deepEqual([await warnings(), await hosts()], [0, ['c.example:1']])
    await createMirror('old')
    assert.deepEqual([await warnings(), await world.reason('Ready')], [1, 'BrokersReady'])
  })

  it('copies a limited number of Secrets', async () => {
    for (let index = 0; index <= MAX_MIRROR_SECRETS; index++) await createMirror(`m${index}`)
    assert.equal((await copies()).length, MAX_MIRROR_SECRETS)
    assert.equal(await world.eventCount('TooManyMirrorSecrets'), 1)
  })
})

describe("a Mirror's Secret", () => {
  it('is refused without its hosts, or with broken or huge contents', async () => {
    const [own, other] = [await loopbackCertificate(), await loopbackCertificate()]
    const outcome = (files: Files, annotations: Files = OPTED_IN.annotations): string => {
      const copy = copyOfSecret('old', { metadata: { ...OPTED_IN, annotations }, files })
      return 'problem' in copy ? copy.problem : 'copied'
    }
    assert.equal(outcome({ 'ca.crt': own.ca, 'tls.crt': own.cert, 'tls.key': own.key }), 'copied')
    assert.match(outcome(LOGIN, {}), /needs the annotation/)
    assert.match(outcome(LOGIN, { [MIRROR_HOSTS_ANNOTATION]: 'a.example:1,*' }), /needs the annotation/)
    assert.match(outcome({ 'ca.crt': '' }), /not valid PEM/)
    assert.match(outcome({ 'tls.crt': own.cert }), /private key is missing/)
    assert.match(outcome({ 'tls.crt': own.cert, 'tls.key': other.key }), /does not match/)
    assert.match(outcome({ password: 'x'.repeat(40_000) }), /over 31 KiB/)
  })

  it('leaves the pods of a Cluster without mirrorHosts as they were', () => {
    const template = podTemplate(testCluster({ mirrorHosts: [] }), 'image')
    assert.deepEqual(template, podTemplate(testCluster(), 'image'))
    assert.doesNotMatch(JSON.stringify(template), /mirror/)
  })
})
