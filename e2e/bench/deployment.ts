/** A running contestant of one or three brokers, each a process of its own. */
import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'

import type { Setup } from './matrix/cells.ts'
import { KafkaCluster } from '../kafka/kafka-cluster.ts'
import type { KafkaTools } from '../kafka/tools.ts'
import { parseBootstrap } from '../lib/bootstrap.ts'
import type { BrokerProcess } from '../lib/broker.ts'
import { createBroker } from '../lib/create-broker.ts'
import { Cluster } from '../robustness/cluster.ts'
import { compiledCheckout } from './compiled.ts'
import { brokerConfig, kindOf } from './contestants.ts'
import type { Measured } from './measure.ts'
import type { ContestantName } from './options.ts'
import { startTlsBroker } from './secured-broker.ts'
import type { Address } from './wire-client.ts'

export interface Deployment extends Measured {
  /** Also the replication factor of its topics. */
  readonly brokers: 1 | 3
  readonly bootstrap: string
  /** For the generator: the TLS listener, if there is one. */
  readonly address: Address
  /** The directories that hold its partition directories. */
  readonly logDirs: readonly string[]
  readonly end: () => Promise<void>
}

interface Environment {
  readonly tools: KafkaTools
  readonly folder: string
}

/** Deleted topics leave the disk promptly, so that the benchmark can wait for that between measurements. */
const PROMPT_DELETION = { 'log.segment.delete.delay.ms': '100' }
const KAFKA_PROMPT_DELETION = { 'log.initial.task.delay.ms': '100' }

/** Ending the deployment removes its files. */
export async function deploy(
  name: ContestantName,
  { brokers, tls }: Setup,
  { tools, folder }: Environment,
): Promise<Deployment> {
  const directory = mkdtempSync(join(folder, `${name}-`))
  const config = {
    ...PROMPT_DELETION,
    ...(kindOf(name) === 'kafka' ? KAFKA_PROMPT_DELETION : {}),
    ...brokerConfig[name],
  }
  const startSingle = tls === true ? startBrokerWithTls : startBroker
  const started = await (brokers === 1 ? startSingle : startCluster)(name, config, { tools, folder: directory })
  const end = async (): Promise<void> => {
    try {
      await started.end()
    } finally {
      rmSync(directory, { recursive: true, force: true })
    }
  }
  return { ...started, end }
}

export function deploymentOf(name: ContestantName, broker: BrokerProcess): Deployment {
  const { bootstrap, pid, dataFolder } = broker
  return { name, brokers: 1, ...endpoints(bootstrap), pids: [pid], logDirs: [dataFolder], end: () => broker.kill() }
}

async function startBroker(
  name: ContestantName,
  config: Record<string, string>,
  { tools, folder }: Environment,
): Promise<Deployment> {
  const options = { folder, config, checkout: await compiledCheckout() }
  const broker = await createBroker(kindOf(name), tools, options)
  await broker.start()
  return deploymentOf(name, broker)
}

async function startBrokerWithTls(
  name: ContestantName,
  config: Record<string, string>,
  { tools, folder }: Environment,
): Promise<Deployment> {
  const options = { folder, config, checkout: await compiledCheckout() }
  const { broker, address } = await startTlsBroker(kindOf(name), tools, options)
  return { ...deploymentOf(name, broker), address }
}

async function startCluster(
  name: ContestantName,
  config: Record<string, string>,
  { tools, folder }: Environment,
): Promise<Deployment> {
  if (kindOf(name) === 'kafka') {
    const cluster = await KafkaCluster.start(tools, folder, 3, config)
    const pids = cluster.brokers.map(({ pid }) => pid)
    const logDirs = cluster.brokers.map(({ dataFolder }) => dataFolder)
    return { name, brokers: 3, ...endpoints(cluster.bootstrap), pids, logDirs, end: () => cluster.kill() }
  }
  const cluster = await Cluster.start(folder, config, false, await compiledCheckout())
  // The store and the operator count too, because Kafka's controllers run inside its brokers.
  const pids = [...cluster.brokers, cluster.operator, cluster.store].map(({ pid }) => pid)
  return {
    name,
    brokers: 3,
    ...endpoints(cluster.bootstrap),
    pids,
    logDirs: cluster.folders,
    end: () => cluster.abandon(),
  }
}

function endpoints(bootstrap: string): Pick<Deployment, 'bootstrap' | 'address'> {
  return { bootstrap, address: parseBootstrap(bootstrap)[0] }
}
