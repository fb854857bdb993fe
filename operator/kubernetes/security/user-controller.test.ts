import assert from 'node:assert/strict'
import { createHook } from 'node:async_hooks'
import { setTimeout as sleep } from 'node:timers/promises'
import { DAY_MS, fingerprintOf, isSignedBy, splitBundle } from '../../../common/certificates.ts'
import { silentLogger } from '../../../common/logger.ts'
import { SeededRandom } from '../../../common/random.ts'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import type { Cluster } from '../../../crds/types/cluster.ts'
import { ALLOW_NEW_CREDENTIALS_ANNOTATION } from '../../../crds/types/cluster-security.ts'
import { API_VERSION, type ObjectRef } from '../../../crds/types/resource.ts'
import { PASSWORD_LABEL, type UserSpec, type UserStatus } from '../../../crds/types/user.ts'
import { annotate } from '../../../store/annotations.ts'
import type { ApiKind } from '../../../store/kubernetes/api-client.ts'
import { createVerifier, matchesPassword } from '../../../store/verifiers/scram-verifier.ts'
import { SecretVerifierStore } from '../../../store/verifiers/secret-verifier-store.ts'
import type { LiveObject } from '../api.ts'
import { CONNECT_CLUSTER } from '../connect/kinds.ts'
import { ref, SECURE_LISTENER, SECURED, SecureWorld } from '../testing/secure-world.ts'
import { SECRET } from './secrets.ts'
import { USER, UserController } from './user-controller.ts'

const NAMESPACE = { apiVersion: 'v1', kind: 'Namespace', plural: 'namespaces' }
const CRD = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  plural: 'customresourcedefinitions',
}
const TERMINATING = { deletionTimestamp: '2026-02-01T00:00:00Z' }
const RECREATED = { creationTimestamp: '2026-02-01T00:00:00Z' }
const HOUR_MS = 3_600_000

describe('the User controller', () => {
  let world: SecureWorld
  let timers: ManualTime
  let controller: UserController
  let verifiers: SecretVerifierStore
  let cluster: Cluster | undefined
  let running = 0

  /** Lets one resync run to its end. */
  const resync = async (): Promise<void> => {
    await timers.advance(60_000)
    do await sleep(2)
    while (running > 0)
  }
  const putGlobal = (kind: ApiKind<unknown>, name: string, metadata: object = {}): void =>
    world.api.put(kind, { metadata: { ...ref(name, ''), creationTimestamp: '2025-01-01T00:00:00Z', ...metadata } })
  const create = async (spec: UserSpec, namespace?: string, metadata: object = {}): Promise<void> => {
    const user = { apiVersion: API_VERSION, kind: 'User', metadata: { ...ref('app', namespace), ...metadata }, spec }
    await world.api.create(USER, user)
    await resync()
  }
  const status = async (namespace?: string): Promise<UserStatus> =>
    (await world.api.get(USER, ref('app', namespace)))?.status ?? {}
  const reason = async (namespace?: string): Promise<unknown> => (await status(namespace)).conditions?.[0]?.reason
  const file = async (name: string, namespace?: string): Promise<string> =>
    (await world.files('app-kafka-user', namespace))[name] ?? ''
  const accepts = async (password: string): Promise<boolean> => {
    const credential = (await verifiers.read()).get((await status()).verifierId ?? '')?.credentials['SCRAM-SHA-512']
    return credential !== undefined && (await matchesPassword('SCRAM-SHA-512', credential, password))
  }

  beforeEach(async () => {
    world = new SecureWorld({
      ...SECURED,
      listeners: [SECURE_LISTENER, { ...SECURE_LISTENER, name: 'MUTUAL', port: 9095, authentication: ['MTLS'] }],
      topicNamespaces: [{ namespace: 'shop', topicPrefix: 'shop.', users: true }],
    })
    await world.rounds(1)
    for (const name of ['kafka', 'shop']) putGlobal(NAMESPACE, name)
    for (const name of ['users', 'connectclusters']) putGlobal(CRD, `${name}.ottla.dev`)
    timers = new ManualTime()
    verifiers = new SecretVerifierStore(world.api, ref('ottla-verifiers'), silentLogger)
    await start()
  })
  afterEach(async () => {
    await controller.close()
    world.store.close()
  })

  async function start(hasCluster = true): Promise<void> {
    cluster = hasCluster ? await world.cluster() : undefined
    const begin = (): (() => void) => {
      running++
      return () => running--
    }
    controller = new UserController({
      api: world.api,
      namespaces: undefined,
      clock: world.time,
      timers,
      random: new SeededRandom(1),
      logger: silentLogger,
      observer: { opened: () => undefined, closed: () => undefined, begin },
      clusterOf: (namespace) => (namespace === 'kafka' ? cluster : undefined),
      accessOf: () => world.controller.clientAccess,
    })
    controller.start()
    await resync()
  }

  it('generates a password once, and restores its lost verifier', async () => {
    await create({ password: {} })
    const password = await file('password')
    assert.deepEqual([await reason(), await accepts(password)], ['Reconciled', true])
    assert.equal(await file('bootstrap.servers'), 'ottla.kafka.svc:9093')
    assert.equal(await file('ca.crt'), await world.file('cluster-ca.crt'))
    world.api.writes.length = 0
    await resync()
    assert.deepEqual(world.api.writes, [])
    world.api.remove(SECRET, ref('ottla-verifiers'))
    await world.rounds(1)
    await resync()
    assert.ok(await accepts(password))
  })

  it('derives no key again for an unchanged password', async () => {
    const resources: string[] = []
    const hook = createHook({ init: (_id, type) => void resources.push(type) }).enable()
    try {
      await create({ password: {} })
      await resync()
      assert.ok(resources.splice(0).includes('PBKDF2REQUEST'))
      await resync()
      assert.ok(!resources.includes('PBKDF2REQUEST'))
    } finally {
      hook.disable()
    }
    await world.putSecret('app-kafka-user', { password: 'changed' })
    await resync()
    assert.ok(await accepts('changed'))
  })

  it('replaces the password when its Secret is deleted, or the User is recreated', async () => {
    await create({ password: {} })
    const first = await file('password')
    world.api.remove(SECRET, ref('app-kafka-user'))
    await resync()
    const second = await file('password')
    assert.deepEqual([await accepts(first), await accepts(second)], [false, true])
    world.api.remove(USER, ref('app'))
    await create({ password: {} })
    assert.deepEqual([await accepts(second), await accepts(await file('password'))], [false, true])
    await resync()
    assert.equal((await verifiers.read()).size, 1)
  })

  it('follows a labeled password Secret without copying it, and keeps the last good password', async () => {
    await world.putSecret('own', { password: 'first-pässword' })
    await create({ password: { secretRef: { name: 'own' } } })
    assert.deepEqual([await reason(), await accepts('first-pässword')], ['SecretMissing', false])
    for (const password of ['first-pässword', 'second-pässword', '']) {
      await world.putSecret('own', { password }, { [PASSWORD_LABEL]: 'true' })
      await resync()
      assert.ok(await accepts(password || 'second-pässword'))
    }
    assert.equal(await reason(), 'SecretInvalid')
    assert.doesNotMatch(JSON.stringify(await world.files('app-kafka-user')), /second-/)
  })

  it('keeps renewed certificates valid, and revokes them with the Secret', async () => {
    await create({ certificate: {} })
    assert.equal(await file('bootstrap.servers'), 'ottla.kafka.svc:9095')
    const first = await file('tls.crt')
    await world.time.advance(61 * DAY_MS)
    await resync()
    const second = await file('tls.crt')
    await world.change({
      security: { ...SECURED.security, certificateAuthority: { generation: 1, overlapSeconds: 0 } },
    })
    await world.rounds(2)
    await resync()
    const third = await file('tls.crt')
    assert.deepEqual(
      splitBundle(await world.file('clients-ca.crt')).map((root) => isSignedBy(third, root)),
      [false, true],
    )
    assert.deepEqual((await status()).certificateFingerprints, [third, second, first].map(fingerprintOf))
    world.api.remove(SECRET, ref('app-kafka-user'))
    await resync()
    assert.deepEqual((await status()).certificateFingerprints, [fingerprintOf(await file('tls.crt'))])
  })

  it('withdraws a credential that the spec no longer has', async () => {
    await create({ password: {} })
    await world.api.patch(USER, ref('app'), [{ op: 'add', path: '/spec', value: {} }])
    await resync()
    assert.deepEqual([(await status()).verifierId, await world.files('app-kafka-user')], [undefined, {}])
  })

  it('leaves a Secret alone that it did not create', async () => {
    await world.putSecret('app-kafka-user', { password: 'theirs' })
    await create({ password: {} })
    assert.deepEqual([await reason(), await world.files('app-kafka-user')], ['NameConflict', { password: 'theirs' }])
  })

  it('issues credentials only in granted namespaces', async () => {
    await create({ clusterNamespace: 'kafka', password: {} }, 'shop')
    await create({ clusterNamespace: 'kafka', password: {} }, 'other')
    await create({ password: {} }, 'alone')
    const found = ['shop', 'other', 'alone'].map(async (each) => [await reason(each), await file('username', each)])
    assert.deepEqual(await Promise.all(found), [
      ['Reconciled', 'shop/app'],
      ['NotGranted', ''],
      ['NoCluster', ''],
    ])
  })

  it('keeps a verifier whose User is missing, and removes it an hour after it is replaced or its User is deleted', async () => {
    const idsInAnHour = async (): Promise<string[]> => {
      await resync()
      await world.time.advance(HOUR_MS)
      await resync()
      return [...(await verifiers.read()).keys()]
    }
    const verifier = await createVerifier('app', 'secret')
    for (const id of ['used', 'replaced']) await verifiers.add(id, verifier)
    await verifiers.add('restored', { ...verifier, principal: 'late' })
    await create({ password: { verifierId: 'used' } })
    await resync()
    assert.equal((await verifiers.read()).size, 3)
    assert.deepEqual(await idsInAnHour(), ['used', 'restored'])
    putGlobal(CRD, 'users.ottla.dev', TERMINATING)
    world.api.remove(USER, ref('app'))
    assert.deepEqual(await idsInAnHour(), ['used', 'restored'])
    putGlobal(CRD, 'users.ottla.dev')
    await create({ password: { verifierId: 'used' } })
    world.api.remove(USER, ref('app'))
    await resync()
    assert.deepEqual(await idsInAnHour(), ['restored'])
    await create({ password: { verifierId: 'used' } })
    assert.equal(await reason(), 'PasswordLost')
  })

  describe('and a generated credential', () => {
    const secretRef = (namespace?: string): ObjectRef => ref('app-kafka-user', namespace)
    const secret = async (namespace?: string): Promise<LiveObject> =>
      (await world.api.get(SECRET, secretRef(namespace))) ?? assert.fail('the Secret is gone')
    const remove = async (namespace?: string): Promise<void> => {
      world.api.remove(USER, ref('app', namespace))
      await resync()
    }
    const restore = async (saved: LiveObject, metadata: object = {}): Promise<void> => {
      world.api.put(SECRET, { ...saved, metadata: { ...saved.metadata, uid: 'restored', ...metadata } })
      await resync()
    }
    /** Deletes the User and its Secret as the deletion of their namespace does. Returns a backup of the Secret. */
    const loseNamespace = async (namespace = 'kafka'): Promise<LiveObject> => {
      const saved = await secret(namespace)
      putGlobal(NAMESPACE, namespace, TERMINATING)
      world.api.remove(SECRET, secretRef(namespace))
      await remove(namespace)
      putGlobal(NAMESPACE, namespace)
      return saved
    }
    const ownedBy = (kind: string, uid: string): object => ({ ownerReferences: [{ kind, name: 'app', uid }] })

    it('deletes it with a User that is deleted on purpose, also after the Cluster', async () => {
      await create({ password: {} })
      const former = cluster
      cluster = undefined
      await remove()
      assert.equal(await world.api.get(SECRET, secretRef()), undefined)
      cluster = former
      await create({ password: {} })
      assert.equal(await reason(), 'Reconciled')
    })

    it('keeps it when the User is deleted with --cascade=orphan', async () => {
      await create({ password: {} })
      const password = await file('password')
      await world.api.patch(USER, ref('app'), [{ op: 'add', path: '/metadata/finalizers', value: ['orphan'] }])
      await remove()
      assert.equal(await file('password'), password)
    })

    it('does not revive that of a User that was deleted while no operator ran', async () => {
      await create({ password: {} })
      const first = await file('password')
      await controller.close()
      world.api.remove(USER, ref('app'))
      await start()
      await create({ password: {} })
      assert.deepEqual([await accepts(first), await accepts(await file('password'))], [false, true])
    })

    for (const [when, state] of Object.entries({ 'is being deleted': TERMINATING, 'is already back': RECREATED })) {
      it(`keeps it when the User goes with its CRD, which ${when}`, async () => {
        await create({ password: {} })
        const password = await file('password')
        assert.equal((await secret()).metadata.ownerReferences?.length, 0)
        putGlobal(CRD, 'users.ottla.dev', state)
        await remove()
        putGlobal(CRD, 'users.ottla.dev', RECREATED)
        await create({ password: {} }, 'kafka', RECREATED)
        assert.deepEqual([await file('password'), await accepts(password)], [password, true])
      })
    }

    it("keeps that of Connect's workers through a deleted CRD, and a restore with the former owner", async () => {
      world.api.put(CONNECT_CLUSTER, { metadata: { ...ref('app'), uid: 'first' } })
      await create({ password: {} }, 'kafka', ownedBy('ConnectCluster', 'first'))
      const password = await file('password')
      putGlobal(CRD, 'connectclusters.ottla.dev', TERMINATING)
      await remove()
      for (const name of ['users', 'connectclusters']) putGlobal(CRD, `${name}.ottla.dev`, RECREATED)
      world.api.put(CONNECT_CLUSTER, { metadata: { ...ref('app'), uid: 'second' } })
      await create({ password: {} }, 'kafka', { ...ownedBy('ConnectCluster', 'first'), ...RECREATED })
      await remove()
      await create({ password: {} }, 'kafka', { ...ownedBy('ConnectCluster', 'second'), ...RECREATED })
      assert.ok(await accepts(password))
    })

    it('removes the owner reference of release 0.2.0, even while the Cluster is missing', async () => {
      await create({ password: {} })
      const password = await file('password')
      await controller.close()
      const { uid = '' } = (await world.api.get(USER, ref('app')))?.metadata ?? {}
      await restore(await secret(), { ...ownedBy('User', uid), annotations: { 'ottla.dev/user': 'app' } })
      await start(false)
      assert.deepEqual([(await secret()).metadata.ownerReferences, await file('password')], [[], password])
      await remove()
      assert.equal(await world.api.get(SECRET, secretRef()), undefined)
    })

    it('adopts a Secret that is restored before its User, with or without the former owner', async () => {
      await create({ password: {} })
      const password = await file('password')
      for (const metadata of [{}, ownedBy('User', 'former')]) {
        const saved = await secret()
        await remove()
        await restore(saved, { uid: `after-${saved.metadata.uid}`, ...metadata })
        await create({ password: {} })
        assert.deepEqual([await accepts(password), (await secret()).metadata.ownerReferences], [true, []])
      }
    })

    for (const [type, key] of [
      ['password', 'password'],
      ['certificate', 'tls.key'],
    ] as const) {
      it(`waits for a Secret with a ${type} that is restored after its User`, async () => {
        const spec = { clusterNamespace: 'kafka', [type]: {} }
        await create(spec, 'shop')
        const credential = await file(key, 'shop')
        const saved = await loseNamespace('shop')
        await create(spec, 'shop')
        assert.deepEqual([await reason('shop'), await file(key, 'shop')], ['CredentialMissing', ''])
        await restore(saved)
        assert.deepEqual([await reason('shop'), await file(key, 'shop')], ['Reconciled', credential])
      })
    }

    describe('when the verifier Secret has no room for its record', () => {
      beforeEach(async () => {
        const full = Array.from({ length: 5000 }, (_, index) => [`issued.ottla.dev/${index}`, 'holder'] as const)
        const patch = { op: 'add', path: '/metadata/annotations', value: Object.fromEntries(full) } as const
        await world.api.patch(SECRET, ref('ottla-verifiers'), [patch])
        await create({ password: {} })
      })

      it('waits for a Secret that is restored after its User', async () => {
        const password = await file('password')
        const saved = await loseNamespace()
        await create({ password: {} })
        assert.deepEqual([await reason(), await file('password')], ['CredentialMissing', ''])
        await restore(saved)
        assert.ok(await accepts(password))
      })

      it('waits while the further records are missing too, until an empty Secret gives them up', async () => {
        await loseNamespace()
        world.api.remove(SECRET, ref('ottla-issued-1'))
        await create({ password: {} })
        assert.match((await status()).conditions?.[0]?.message ?? '', /^Secret ottla-issued-1 .* is missing/)
        assert.equal(await file('password'), '')
        await world.putSecret('ottla-issued-1', {})
        await resync()
        assert.ok(await accepts(await file('password')))
      })

      it('issues a new one after the Secret or the User is deleted on purpose', async () => {
        const passwords = new Set([await file('password')])
        world.api.remove(SECRET, secretRef())
        await resync()
        passwords.add(await file('password'))
        await remove()
        await create({ password: {} }, 'kafka')
        passwords.add(await file('password'))
        assert.deepEqual([passwords.size, passwords.has('')], [3, false])
      })
    })

    it('replaces a lost one once per request', async () => {
      await create({ password: {} })
      await loseNamespace()
      await create({ password: {} })
      await world.api.patch(USER, ref('app'), annotate({}, ALLOW_NEW_CREDENTIALS_ANNOTATION, 'true'))
      await resync()
      assert.ok(await accepts(await file('password')))
      assert.deepEqual((await world.api.get(USER, ref('app')))?.metadata.annotations, {})
    })

    it('creates none while the verifier Secret is missing', async () => {
      world.api.remove(SECRET, ref('ottla-verifiers'))
      await create({ certificate: {} })
      assert.deepEqual([await reason(), await file('tls.key')], ['ClusterPending', ''])
    })

    it('reuses a restored verifier', async () => {
      await create({ password: {} })
      const { verifierId } = await status()
      await controller.close()
      await restore(await loseNamespace())
      await start()
      await create({ password: {} })
      assert.deepEqual([(await status()).verifierId, (await verifiers.read()).size], [verifierId, 1])
    })

    it('accepts the earlier certificates of a restored Secret, but none that were added to it', async () => {
      await create({ certificate: {} })
      await world.time.advance(61 * DAY_MS)
      await resync()
      const { certificateFingerprints: before = [] } = await status()
      const saved = await loseNamespace()
      await restore(saved)
      await create({ certificate: {} })
      assert.deepEqual([before.length, (await status()).certificateFingerprints], [2, before])
      await loseNamespace()
      await restore(saved, {
        annotations: { ...saved.metadata.annotations, 'ottla.dev/renewed-certificates': 'AA:BB' },
      })
      await create({ certificate: {} })
      assert.deepEqual((await status()).certificateFingerprints, before.slice(0, 1))
      await loseNamespace()
      await world.time.advance(61 * DAY_MS)
      await restore(saved)
      await create({ certificate: {} })
      assert.deepEqual((await status()).certificateFingerprints, [fingerprintOf(await file('tls.crt')), ...before])
    })
  })
})
