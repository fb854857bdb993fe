import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { parseManifests } from '../read-manifests.ts'
import { convertStrimzi } from './convert.ts'

const EXAMPLE = readFileSync(new URL('../../../examples/strimzi/kafka.yaml', import.meta.url), 'utf8')
const convert = (text: string, encoding: BufferEncoding = 'utf8') =>
  convertStrimzi(parseManifests('f', Buffer.from(text, encoding)))
const resource = (kind: string, spec: string, name = 'k'): string =>
  `{apiVersion: kafka.strimzi.io/v1, kind: ${kind}, metadata: {name: ${name}, labels: {strimzi.io/cluster: k}}, spec: ${spec}}`
const list = (...items: string[]): string => `{kind: List, items: [${items.join()}]}`
const volume = (size: string): string => `{type: persistent-claim, size: ${size}}`
const PLAIN = 'listeners: [{name: plain, port: 9092, type: internal, tls: false}]'

describe('convertStrimzi', () => {
  it("adopts Kafka Connect's group and topics, with its connectors and its user's ACLs", () => {
    const connect = resource(
      'KafkaConnect',
      `{image: i, bootstrapServers: "k-kafka-bootstrap:9093", groupId: g, authentication: {username: u},
        config: {offset.storage.topic: o, offset.storage.replication.factor: 3, key.converter: C}}`,
    ).replace('labels', 'annotations: {strimzi.io/use-connector-resources: "true"}, labels')
    const user = resource(
      'KafkaUser',
      '{authorization: {acls: [{resource: {type: topic, name: t}, operations: [Write]}]}}',
      'u',
    )
    const [byDefault] = convert(list(resource('KafkaConnect', '{image: i}'))).manifests
    assert.match(JSON.stringify(byDefault?.spec), /"adopt":\{"configTopic"/)
    const withConnector = (config: string) =>
      convert(list(connect, resource('KafkaConnector', `{class: a.B, pause: true, config: {${config}}}`, 'db'), user))
    const { manifests, isIncomplete } = withConnector('tasks.max: 2, port: 5432')
    assert.deepEqual(
      [isIncomplete, ...manifests.slice(0, 2).map(({ spec }) => spec)],
      [
        false,
        {
          adopt: {
            groupId: 'g',
            configTopic: 'connect-cluster-configs',
            offsetTopic: 'o',
            statusTopic: 'connect-cluster-status',
          },
          image: 'i',
          workers: 3,
          config: { 'key.converter': 'C', 'plugin.path': '/opt/kafka/plugins' },
          acls: [{ resourceType: 'Topic', name: 't', operations: ['Write'] }],
        },
        {
          connectCluster: 'k',
          class: 'a.B',
          tasksMax: 2,
          state: 'paused',
          autoRestart: false,
          config: { port: '5432' },
        },
      ],
    )
    for (const config of ['history.bootstrap.servers: k', 'password: "${secrets:a:b}"'])
      assert.equal(withConnector(config).isIncomplete, true)
  })

  it('tells where Ottla may allow more, and imports no user of another Kafka', () => {
    const kafka = (fields: string): string =>
      resource('Kafka', `{kafka: {replicas: 1, storage: {type: ephemeral}, ${fields}}}`)
    for (const text of [
      kafka(`${PLAIN}, authorization: {type: opa}`),
      kafka(`${PLAIN}, config: {create.topic.policy.class.name: a.B}`),
      kafka(`${PLAIN}, template: {perPodService: {metadata: {annotations: {internal: a}}}}`),
      kafka(
        'listeners: [{name: a, port: 9094, type: loadbalancer, configuration: {brokers: [{broker: 3, annotations: {internal: a}}]}}]',
      ),
      resource(
        'KafkaUser',
        '{authorization: {acls: [{resource: {type: cluster}, operations: [All], host: 10.0.0.1}]}}',
      ),
    ])
      assert.equal(convert(text).widensAccess, true, text)
    const { manifests, isIncomplete } = convert(
      list(kafka(PLAIN), resource('KafkaUser', '{}').replace('cluster: k', 'cluster: other')),
    )
    assert.deepEqual([manifests.length, isIncomplete], [1, true])
    assert.partialDeepStrictEqual(convert(EXAMPLE), { widensAccess: false, isIncomplete: false })
  })

  it('converts tiered storage only with a bucket, and prints no key', () => {
    const tiered = (config: string) => {
      const section = `tieredStorage: {type: custom, remoteStorageManager: {className: a.B, config: {${config}}}}`
      const account = 'template: {serviceAccount: {metadata: {annotations: {role: a}}}}'
      const { manifests, notes } = convert(
        list(
          resource('Kafka', `{kafka: {replicas: 1, storage: ${volume('1Gi')}, ${PLAIN}, ${section}, ${account}}}`),
          resource('KafkaTopic', '{config: {remote.storage.enable: true, local.retention.ms: 5}}', 't'),
        ),
      )
      assert.doesNotMatch(JSON.stringify([manifests, notes]), /hunter2/)
      const [cluster, topic] = manifests.map(({ spec }) => spec as Record<string, unknown>)
      return [cluster?.['tieredStorage'], cluster?.['serviceAccountAnnotations'], topic?.['config']]
    }
    const s3 = 'storage.s3.bucket.name: b, storage.s3.path.style.access.enabled: "true"'
    assert.deepEqual(tiered(`${s3}, storage.aws.secret.access.key: hunter2`), [
      { s3: { bucket: 'b', forcePathStyle: true } },
      { role: 'a' },
      { 'remote.storage.enable': 'true', 'local.retention.ms': '5' },
    ])
    for (const config of [
      'storage.gcs.bucket.name: b',
      `${s3}, storage.s3.endpoint.url: "https://a:hunter2@s3.example"`,
    ])
      assert.deepEqual(tiered(config), [undefined, undefined, { 'local.retention.ms': '5' }])
  })

  it('converts the example and lists the rest', () => {
    const { manifests, notes } = convert(EXAMPLE)
    assert.deepEqual(
      manifests.map(({ metadata }) => metadata),
      [{ name: 'shop' }, { name: 'payment-events', labels: { team: 'payments' } }],
    )
    assert.deepEqual(
      manifests.map(({ spec }) => spec),
      [
        {
          brokers: 4,
          storage: { size: '100Gi', deletionPolicy: 'Retain' },
          resources: { requests: { cpu: '0.5', memory: '2Gi' } },
          rack: { topologyKey: 'topology.kubernetes.io/zone' },
          listeners: [{ name: 'external', type: 'NodePort', port: 9094, bootstrap: { nodePort: 32100 } }],
          config: { 'default.replication.factor': '2', 'log.retention.hours': '72' },
        },
        {
          topicName: 'Payment_Events',
          partitions: 2,
          replicas: 2,
          config: { 'retention.ms': '9223372036854775807', 'cleanup.policy': 'compact,delete' },
        },
      ],
    )
    assert.deepEqual(
      notes.map((note) => note.split(': not ')[0]),
      [
        'f: Kafka shop: spec.kafka.version',
        'f: Kafka shop: spec.kafka.config.num.io.threads',
        'f: Kafka shop: spec.entityOperator',
        'f: KafkaNodePool controllers',
        'f: KafkaNodePool brokers: spec.jvmOptions',
      ],
    )
  })

  it('reads files saved on Windows', () => {
    for (const encoding of ['utf8', 'utf16le'] as const) {
      assert.deepEqual(convert(`\uFEFF${EXAMPLE.replaceAll('\n', '\r\n')}`, encoding), convert(EXAMPLE))
    }
  })

  it('merges pools and JBOD volumes', () => {
    const { manifests, notes } = convert(
      list(
        resource('KafkaNodePool', `{replicas: 2, roles: [broker, controller], storage: ${volume('1Ti')}}`, 'a'),
        resource(
          'KafkaNodePool',
          `{replicas: 3, roles: [broker], resources: {limits: {cpu: 4}}, storage: {type: jbod, volumes: [${volume('1Ti')}, ${volume('6Gi')}]}}`,
          'b',
        ),
        resource(
          'Kafka',
          `{kafka: {${PLAIN}, resources: {limits: {cpu: 2}}, template: {pod: {priorityClassName: high, tmpDirSizeLimit: 1Mi}}}}`,
        ),
      ),
    )
    assert.deepEqual(manifests[0]?.['spec'], {
      brokers: 5,
      storage: { size: '1030Gi', deletionPolicy: 'Retain' },
      resources: { limits: { cpu: '2' } },
      template: { spec: { priorityClassName: 'high' } },
    })
    assert.match(notes.join('\n'), /a: spec.storage.*\n.*b: spec.resources.*\n.*JBOD.*\n.*tmpDirSizeLimit/)
  })

  it('does not expose a listener whose authentication it cannot convert', () => {
    const listener = '{name: out, port: 9094, type: loadbalancer, tls: false, authentication: {type: custom}}'
    const withListeners = (text: string) =>
      convert(resource('Kafka', `{kafka: {replicas: 1, storage: {type: ephemeral}, listeners: [${text}]}}`))
    assert.throws(() => withListeners(listener), /none can be converted/)
    const { manifests, notes } = withListeners(`${listener}, {name: in, port: 9092, type: internal}`)
    assert.doesNotMatch(JSON.stringify(manifests), /LoadBalancer/)
    assert.match(notes.join(), /listeners\[0\].*not converted/)
  })

  it('lists internal topics, pools without a Kafka and other kinds', () => {
    const { manifests, notes } = convert(
      list(
        resource('KafkaTopic', '{topicName: __consumer_offsets}'),
        resource('KafkaNodePool', '{replicas: 1}'),
        resource('KafkaBridge', '{replicas: 1}'),
      ),
    )
    assert.deepEqual(manifests, [])
    assert.equal(notes.length, 3)
  })

  const refused: readonly (readonly [string, RegExp])[] = [
    ['a: [', /cannot read f: .*line 1/],
    ['a: 1', /resource 1: has no kind/],
    [resource('Kafka', '{kafka: {}}'), /add the files with its KafkaNodePools/],
    [resource('KafkaTopic', '{partitions: many}'), /KafkaTopic k: spec.partitions: must be/],
    [resource('KafkaTopic', '{partitions: 20000}'), /from 1 to 10000/],
    [resource('KafkaTopic', '{config: {retention.ms: 1y}}'), /Invalid value 1y/],
    [resource('KafkaTopic', '{config: {retention.sm: -1}}'), /did you mean retention\.ms/],
    [
      list(resource('KafkaTopic', '{topicName: k}', 'a'), resource('KafkaTopic', '{}')),
      /KafkaTopic a also claims the topic k/,
    ],
    [list(resource('KafkaTopic', '{}'), resource('KafkaTopic', '{}')), /appears twice/],
  ]
  for (const [text, message] of refused) {
    it(`fails with ${message.source}`, () => assert.throws(() => convert(text), { name: 'UsageError', message }))
  }
})
