import assert from 'node:assert/strict'
import { EXIT_INCOMPLETE } from '../../cli/shared/command.ts'
import { manifests, type Manifest } from './render.ts'

const RECIPIENTS = `backup.recipients=["age1${'q'.repeat(58)}"]`
const BUCKET = 'cluster.tieredStorage={"s3":{"bucket":"b"}}'

const ofBackup = (all: readonly Manifest[]): Manifest[] =>
  all.filter(({ metadata }) => metadata.name.includes('-backup'))

describe('scheduled backups', () => {
  it('are off by default, with the values of an earlier chart, and in a drill', async () => {
    for (const values of [[], ['backup=null'], [RECIPIENTS, 'cluster.tieredStorage.drillFrom="id"']]) {
      const all = await manifests(BUCKET, ...values)
      assert.deepEqual(ofBackup(all), [])
      assert.doesNotMatch(JSON.stringify(all.find(({ kind }) => kind === 'Cluster')), /backup/)
    }
  })

  it("only read, and get Secrets only by name in the Cluster's namespaces", async () => {
    const own = ofBackup(
      await manifests(BUCKET, RECIPIENTS, 'cluster.topicNamespaces=[{"namespace":"shop","topicPrefix":"shop."}]'),
    )
    const grants = own.flatMap(({ metadata: { namespace = '*' }, roleRef }) =>
      (own.find(({ metadata, rules }) => rules && metadata.name === roleRef?.name)?.rules ?? []).flatMap(
        ({ verbs, resources }) => resources.map((resource) => `${namespace} ${verbs.join()} ${resource}`),
      ),
    )
    for (const grant of grants) assert.match(grant, / (get|list) /)
    assert.deepEqual(grants.filter((each) => /secrets|\*/.test(each)).sort(), [
      '* get namespaces',
      'kafka get secrets',
      'shop get secrets',
    ])
  })

  it('fail without another try after a partial backup', async () => {
    const rules = [{ action: 'FailJob', onExitCodes: { containerName: 'backup', values: [EXIT_INCOMPLETE] } }]
    const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'backup' }] } }
    assert.partialDeepStrictEqual(await manifests(BUCKET, RECIPIENTS), [
      { kind: 'CronJob', spec: { jobTemplate: { spec: { podFailurePolicy: { rules }, template } } } },
    ])
  })

  it('save values that render the same release', async () => {
    const all = await manifests(BUCKET, RECIPIENTS, 'cluster.config={"log.retention.bytes":9223372036854775807}')
    const saved = JSON.parse(atob(all.find(({ kind }) => kind === 'Secret')?.data?.['values.json'] ?? '')) as object
    assert.deepEqual(
      await manifests(...Object.entries(saved).map(([key, value]) => `${key}=${JSON.stringify(value)}`)),
      all,
    )
  })

  it("take the brokers' workload identity", async () => {
    const all = await manifests(
      BUCKET,
      RECIPIENTS,
      'cluster.serviceAccountAnnotations={"azure.workload.identity/client-id":"x"}',
    )
    assert.match(JSON.stringify(ofBackup(all)), /identity\/client-id":"x".*identity\/use":"true"/)
  })

  it('refuse a private key, another kind of key, and a Cluster without a bucket', async () => {
    await assert.rejects(manifests(BUCKET, 'backup.recipients=["AGE-SECRET-KEY-1X"]'), /has a private key/)
    await assert.rejects(manifests(BUCKET, 'backup.recipients=["ssh-ed25519 AAAA"]'), /takes age public keys/)
    await assert.rejects(manifests(RECIPIENTS), /with a bucket/)
  })
})
