/** What stands between a connection and the request processor: it knows who the client is. */
import type { Identity } from '../security/identity.ts'
import type { RequestProcessor } from './request-processor.ts'

export type RequestGate = Pick<RequestProcessor, 'process' | 'isReplicaFetch'>

export function identityGate(processor: RequestGate, identity: () => Identity): RequestGate {
  return {
    isReplicaFetch: (frame) => identity().isPeer && processor.isReplicaFetch(frame),
    process: (frame, connection, listener, respond) =>
      processor.process(frame, connection, listener, respond, identity()),
  }
}
