import { StoreError, type Kind, type NewResource, type ResourceStore } from './resource-store.ts'

/** Creates an object unless one of its name exists. Errors: StoreError. */
export async function createIfAbsent<K extends Kind>(store: ResourceStore, resource: NewResource<K>): Promise<void> {
  try {
    await store.create(resource)
  } catch (error) {
    if (!(error instanceof StoreError) || error.reason !== 'AlreadyExists') throw error
  }
}
