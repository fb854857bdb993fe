/** The schema registry whose schemas the console decodes records with. */
export interface SchemaRegistrySettings {
  /** Of the Confluent-compatible API: `http` or `https`, with any path, and without a login, query or fragment. */
  readonly url: string
  /** Called before each request, so that rotated files apply. An error's message is shown to users: it must hold no secret. */
  readonly readCredentials?: (() => Promise<SchemaRegistryCredentials>) | undefined
}

export interface SchemaRegistryCredentials {
  /** Sent with HTTP Basic authentication. */
  readonly login?: { readonly username: string; readonly password: string } | undefined
  /** PEM certificates to trust instead of Node's default authorities. */
  readonly ca?: string | undefined
}
