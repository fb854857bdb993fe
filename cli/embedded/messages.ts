/** What `index.cts` and the brokers' thread send each other. */
export type Method = 'start' | 'stopBroker' | 'startBroker' | 'leaderOf' | 'moveLeader' | 'loseNextAck' | 'close'

export interface ClusterContext {
  /** Also identifies the cluster. */
  readonly dataDir: string
  /** One counter in shared memory, so that it is current by the time a client notices the loss. */
  readonly lostAcks: Int32Array
}

export interface Call {
  readonly id: number
  readonly cluster: ClusterContext
  readonly method: Method
  /** As the application passed them: unchecked. */
  readonly args: readonly unknown[]
}

export type Reply =
  | { readonly id: number; readonly value: unknown }
  | { readonly id: number; readonly error: Error }
  /** The thread has had no cluster for a while. */
  | 'idle'
