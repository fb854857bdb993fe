/** Sends console queries to other brokers. */
import { FEATURES } from '../../../crds/rules/features.ts'
import type { PeerPool } from '../../peers/peer-pool.ts'
import type { BrokerImage } from '../../metadata/metadata-cache.ts'
import { ErrorCode, errorInfo } from '../../protocol/error-codes.ts'
import { describeClusterApi } from '../../protocol/messages/60-describe-cluster.ts'
import { ApiError } from '../api/api-error.ts'

const API = { ...describeClusterApi, apiVersion: 0 }

/** Errors: ApiError (503). */
export function queryPeer(pool: PeerPool, peer: BrokerImage, query: string, timeoutMs: number): Promise<string> {
  return new Promise((resolve, reject) => {
    const failure = (problem: string, code = 'BROKER_UNAVAILABLE'): ApiError =>
      new ApiError(503, code, `Broker ${peer.brokerId} ${problem}.`)
    const endpoint = pool.endpointOf(peer.brokerId)
    if (peer.isFenced) throw failure('is down')
    if (endpoint === undefined) throw failure('cannot be reached')
    // It would not apply the user's ACLs.
    if (endpoint.isFallback === true) throw failure('has not restarted with security yet')
    // Each query in flight has its own connection, so a search delays no other page.
    if (pool.isBusy(peer.brokerId)) throw failure('has too many console requests', 'BUSY')
    pool.request(peer.brokerId, API, { consoleQuery: Buffer.from(query) }, timeoutMs, (outcome) => {
      if (!outcome.ok) {
        reject(failure(`did not respond (${outcome.error.message})`, 'NO_RESPONSE'))
        return
      }
      const { errorCode, consoleReply } = outcome.response
      if (errorCode !== ErrorCode.NONE) reject(failure(`returned ${errorInfo(errorCode).name}`))
      else if (!FEATURES['console.version'].isShownBy(consoleReply))
        reject(failure('runs an older version; its own console shows its data'))
      else resolve(consoleReply.toString())
    })
  })
}
