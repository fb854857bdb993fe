/** What the benchmark needs of a Kubernetes API, modelled or real. */
import type { Connection } from '../../../store/kubernetes/connection.ts'
import type { HttpRequest, Transport } from '../../../store/kubernetes/transport.ts'
import type { Kind, Kinds } from '../../../store/resource-store.ts'

export const NAMESPACE = 'kafka'

export type ApiObject = Kinds[Kind]

/** Since the previous reading. */
export interface Usage {
  /** Of the API server and etcd. */
  readonly apiCpuMs: number
  readonly operatorCpuMs?: number
  readonly longestTurnMs?: number
}

export interface Api {
  readonly connection: Connection
  readonly transport: Transport
  /** Calls `listener` with each Broker, Topic and PartitionSlice that is stored, and with each change. */
  observe(listener: (object: ApiObject) => void): void
  /** Runs `work` in the operator. */
  asOperator(work: () => void): void
  takeUsage(): Usage
}

export interface Target {
  readonly verb: 'get' | 'list' | 'watch' | 'create' | 'patch'
  readonly plural: string
  readonly name: string | undefined
  /** Of a list that selects one object. */
  readonly selectedName: string | undefined
  readonly isStatus: boolean
  readonly isMetadataOnly: boolean
}

/** Errors: for a request that no event of the benchmark should need. */
export function targetOf({ method, url, headers }: HttpRequest): Target {
  const [plural, name, subresource] = url.pathname.split(`/namespaces/${NAMESPACE}/`)[1]?.split('/') ?? []
  const read = name !== undefined ? 'get' : url.searchParams.has('watch') ? 'watch' : 'list'
  const verb = ({ GET: read, POST: 'create', PATCH: 'patch', PUT: undefined, DELETE: undefined } as const)[method]
  if (plural === undefined || verb === undefined) throw new Error(`unexpected request: ${method} ${url.pathname}`)
  const isMetadataOnly = headers['accept']?.includes('PartialObjectMetadata') ?? false
  const selectedName = url.searchParams.get('fieldSelector')?.replace('metadata.name=', '')
  return { verb, plural, name, selectedName, isStatus: subresource === 'status', isMetadataOnly }
}
