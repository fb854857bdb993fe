import type { V1ObjectMeta, V1OwnerReference } from '@kubernetes/client-node'

/**
 * A model of `@kubernetes/client-node` in its JSON form, read-only: timestamps are strings, and the fields that the library
 * renames because they are reserved words (`_from`, `_default`) have their API names.
 */
export type Json<Model> = Model extends Date
  ? string
  : Model extends readonly (infer Item)[]
    ? readonly Json<Item>[]
    : Model extends object
      ? { readonly [Field in keyof Model as Field extends `_${infer Name}` ? Name : Field]: Json<Model[Field]> }
      : Model

/** A namespaced object that the operator builds, such as `KubernetesObject<V1Service>`; of any kind without a model. */
export type KubernetesObject<Model = Record<string, unknown>> = Json<Omit<Model, 'metadata' | 'status'>> & {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: Json<Pick<V1ObjectMeta, 'labels' | 'annotations' | 'ownerReferences'>> & {
    readonly name: string
    readonly namespace: string
  }
}

export type OwnerReference = Json<V1OwnerReference>
