/** The operator's ways to the Kubernetes API, each with a budget of its own, so that what is urgent never waits for what is much. */
import type { Logger } from '../../common/logger.ts'
import { createApiClient, type ApiClient, type ApiClientOptions } from '../../store/kubernetes/api-client.ts'
import { FIELD_MANAGER } from '../../operator/resources/names.ts'

export interface OperatorClients {
  /** For the objects of Clusters: some dozens of requests a second for each Cluster whose brokers restart. */
  readonly looks: ApiClient
  /** For who leads, operators and brokers: two requests a second for each Cluster, at any time. */
  readonly elections: ApiClient
  close(): void
}

const LOOK_REQUESTS_PER_SECOND = 200
const ELECTION_REQUESTS_PER_SECOND = 1000
const TOPIC_WRITES_PER_SECOND = 200
/** Nothing waits for them; what a busy API server has no time for would be done again. */
const TOPIC_WRITE_TIMEOUT_MS = 10_000
const BURST = 1000

export function createOperatorClients(
  access: Pick<ApiClientOptions, 'connection' | 'builtInTransport' | 'storeTransport' | 'writeTimeoutMs'>,
  logger: Logger,
): OperatorClients {
  const options = { ...access, fieldManager: FIELD_MANAGER, burst: BURST }
  const topics = createApiClient({
    ...access,
    fieldManager: FIELD_MANAGER,
    requestsPerSecond: TOPIC_WRITES_PER_SECOND,
    writeTimeoutMs: Math.max(TOPIC_WRITE_TIMEOUT_MS, access.writeTimeoutMs ?? 0),
  })
  const looks = createApiClient({ ...options, requestsPerSecond: LOOK_REQUESTS_PER_SECOND })
  const elections = createApiClient({ ...options, requestsPerSecond: ELECTION_REQUESTS_PER_SECOND, logger })
  return {
    looks: withTopicBudget(looks, topics),
    elections: withTopicBudget(elections, topics),
    close: () => {
      for (const client of [topics, looks, elections]) client.close()
    },
  }
}

/**
 * The status of a thousand topics may change with one broker's death. Those writes have a budget of their own, so that the
 * elections never wait for them.
 */
function withTopicBudget(api: ApiClient, topics: ApiClient): ApiClient {
  return {
    get: (kind, ref) => api.get(kind, ref),
    list: (kind, selection, options) => api.list(kind, selection, options),
    create: (kind, object, options) => api.create(kind, object, options),
    patch: (kind, ref, operations, options) =>
      (kind.plural === 'topics' ? topics : api).patch(kind, ref, operations, options),
    apply: (kind, object, options) => api.apply(kind, object, options),
    delete: (kind, ref, options) => api.delete(kind, ref, options),
    request: (request) => api.request(request),
    stream: (request, signal, onLine, onOpen) => api.stream(request, signal, onLine, onOpen),
    close: () => api.close(),
  }
}
