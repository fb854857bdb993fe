/**
 * `ottla broker`: one broker in its pod. Its metadata store is the Kubernetes API; the controllers run in the operator.
 */
import { createLogger } from '../../common/logger.ts'
import { createApiClient, type ApiClient } from '../../store/kubernetes/api-client.ts'
import {
  podConnection,
  usesServiceAccount,
  type Connection,
  type Environment,
} from '../../store/kubernetes/connection.ts'
import { createKubernetesStore } from '../../store/kubernetes/kubernetes-store.ts'
import { SecretVerifierStore, verifierSecretName } from '../../store/verifiers/secret-verifier-store.ts'
import { anyAddress } from '../shared/any-address.ts'
import { loadKubeconfig, parseWriteTimeoutMs } from '../shared/api-access.ts'
import type { Arguments } from '../shared/arguments.ts'
import type { Command, Result } from '../shared/command.ts'
import { runService } from '../shared/service.ts'
import { asUsageError } from '../shared/start-errors.ts'
import { CLUSTER, releaseTopicsAtTheEnd } from '../shared/topic-release.ts'
import { BROKER_OPTIONS, parseBrokerOptions } from './broker-options.ts'
import { runBroker, type OpenBrokerStore } from './run-broker.ts'

const KAFKA_PORT = 9092
const HTTP_PORT = 8080

export const brokerCommand: Command = {
  summary: `Runs one broker of a cluster on Kubernetes. The operator starts it in a pod of a StatefulSet, whose ordinal is the broker's
  id, with POD_NAME, POD_NAMESPACE and POD_UID in the environment. With OTTLA_CLUSTER_DOMAIN it advertises a fully qualified name.
  OTTLA_NODE_NAME names its node, so that the replicas of a partition are placed on different nodes.
  OTTLA_TIERED_STORAGE holds the settings of tiered storage as JSON, and OTTLA_SCHEMA_REGISTRY those of the console's schema registry.`,
  options: BROKER_OPTIONS,
  run: serve,
}

/** Runs until SIGTERM or SIGINT. */
async function serve(args: Arguments): Promise<Result> {
  const options = parseBrokerOptions(args, process.env)
  const logger = createLogger(options.logLevel)
  const host = anyAddress()
  const writeTimeoutMs = parseWriteTimeoutMs(process.env)
  const connection = await brokerConnection(process.env)
  const openStore = storeOpener(createApiClient({ connection, writeTimeoutMs, fieldManager: 'ottla-broker', logger }))
  return await runService({
    logger,
    run: async (closers) => {
      await runBroker({ ...options, host, port: KAFKA_PORT, httpPort: HTTP_PORT }, openStore, logger, closers)
    },
    explain: (error) => asUsageError(error, { host, dataDir: options.dataDir }),
  })
}

/** Loads the client library only outside a pod. Errors: UsageError. */
export async function brokerConnection(environment: Environment, accountDirectory?: string): Promise<Connection> {
  return usesServiceAccount(environment)
    ? podConnection(environment, accountDirectory)
    : await loadKubeconfig(environment)
}

function storeOpener(client: ApiClient): OpenBrokerStore {
  return ({ name, namespace }, topicNamespaces, logger) => {
    // Pods are called after their StatefulSet, and that after its Cluster.
    const cluster = { namespace, name: name.slice(0, name.lastIndexOf('-')) }
    const store = createKubernetesStore({ client, namespace, topicNamespaces, logger })
    const verifiers = new SecretVerifierStore(client, { namespace, name: verifierSecretName(cluster.name) }, logger)
    return {
      store,
      security: { verifiers, kubernetes: client },
      readCluster: () => client.get(CLUSTER, cluster),
      grant: (namespaces) => store.setTopicNamespaces(namespaces),
      close: async () => {
        store.close()
        await releaseTopicsAtTheEnd(client, cluster, logger)
        client.close()
      },
    }
  }
}
