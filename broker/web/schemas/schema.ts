/** What the registry's client, the decoder process and the records API exchange. */

export type SchemaFormat = 'avro' | 'protobuf' | 'json'

/** A schema with all that it refers to. */
export interface Schema {
  readonly format: SchemaFormat
  readonly text: string
  /** Direct and indirect, each after those that it refers to. */
  readonly references: readonly { readonly name: string; readonly text: string }[]
}

/** Why bytes are not decoded: a sentence without its full stop, for whoever may read them. */
export interface Failure {
  readonly error: string
}

/** Returns compact JSON for the bytes after the schema id. Throws if they do not fit the schema. */
export type Decode = (payload: Buffer) => string
