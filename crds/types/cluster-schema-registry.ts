/** `Cluster.spec.schemaRegistry`. */
export interface ClusterSchemaRegistry {
  readonly url: string
  /** Holds `username` and `password`. */
  readonly credentialsSecretName?: string
  /** Holds `ca.crt`. */
  readonly caSecretName?: string
}
