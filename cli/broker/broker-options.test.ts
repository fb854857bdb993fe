import assert from 'node:assert/strict'
import { Arguments } from '../shared/arguments.ts'
import { UsageError } from '../shared/errors.ts'
import { BROKER_OPTIONS, parseBrokerFile, parseBrokerOptions } from './broker-options.ts'

const ARGS = ['--config', '/etc/ottla/broker.yaml', '--data-dir', '/var/lib/ottla']
const POD = { POD_NAME: 'my-ottla-12', POD_NAMESPACE: 'kafka', POD_UID: 'u' }
const parse = (words: readonly string[], environment: NodeJS.ProcessEnv) =>
  parseBrokerOptions(new Arguments('broker', BROKER_OPTIONS, words), environment)

describe('the options of ottla broker', () => {
  it('come from flags and the pod, whose ordinal is the id', () => {
    assert.deepEqual(parse(ARGS, POD), {
      configFile: '/etc/ottla/broker.yaml',
      dataDir: '/var/lib/ottla',
      logLevel: 'info',
      brokerId: 12,
      pod: { name: 'my-ottla-12', namespace: 'kafka', uid: 'u' },
    })
    assert.equal(parse(ARGS, { ...POD, OTTLA_CLUSTER_DOMAIN: 'east' }).clusterDomain, 'east')
  })

  it('include the node, if the pod names one', () => {
    assert.equal(parse(ARGS, { ...POD, OTTLA_NODE_NAME: 'n1' }).pod.node, 'n1')
    assert.equal(parse(ARGS, { ...POD, OTTLA_NODE_NAME: '' }).pod.node, undefined)
  })

  for (const [name, args, environment, message] of [
    ['no data dir', ARGS.slice(0, 2), POD, /needs --config and --data-dir/],
    ['an unknown flag', [...ARGS, '--port', '1'], POD, /--port.*see ottla broker --help/],
    ['no pod', ARGS, { ...POD, POD_UID: '' }, /POD_UID.*elsewhere use ottla start/],
    ['a pod without an ordinal', ARGS, { ...POD, POD_NAME: 'ottla-x' }, /ottla-x has no ordinal/],
    ['an unknown level', [...ARGS, '--log-level', 'loud'], POD, /not 'loud'/],
  ] as const) {
    it(`refuse ${name}`, () => {
      assert.throws(
        () => parse(args, environment),
        (error: unknown) => error instanceof UsageError && message.test(error.message),
      )
    })
  }
})

describe('broker.yaml', () => {
  it('names listeners, namespaces of topics and configs', async () => {
    const text = `
listeners: [{ name: EXTERNAL, port: 9094 }]
topicNamespaces: [{ namespace: team-a, topicPrefix: team-a. }]
config: { num.partitions: '6' }
`
    assert.deepEqual(await parseBrokerFile('f', text), {
      listeners: [{ name: 'EXTERNAL', port: 9094 }],
      topicNamespaces: [{ namespace: 'team-a', topicPrefix: 'team-a.' }],
      config: { 'num.partitions': '6' },
    })
    assert.deepEqual(await parseBrokerFile('f', '{}'), {
      listeners: [],
      topicNamespaces: [],
      config: {},
    })
  })

  for (const [name, text, message] of [
    ['an unknown key', 'brokers: 3', /unknown key 'brokers'/],
    ['a listener without a port', 'listeners: [{ name: E }]', /'port' in f/],
    ['a port out of range', 'listeners: [{ name: E, port: 70000 }]', /listener E in f must be a whole/],
    ['the name of the internal listener', 'listeners: [{ name: PLAINTEXT, port: 1 }]', /PLAINTEXT/],
    ['a listener that is none', 'listeners: [9094]', /'listeners' in f must be a list of maps/],
    ['an unknown config', 'config: { num.partition: 1 }', /did you mean num.partitions/],
  ] as const) {
    it(`refuses ${name}`, async () => {
      await assert.rejects(
        parseBrokerFile('f', text),
        (error: unknown) => error instanceof UsageError && message.test(error.message),
      )
    })
  }
})
