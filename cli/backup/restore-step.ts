import type { PatchOperation } from '../../store/resource-store.ts'
import type { SavedObject } from './saved-object.ts'

/** What a restore does about one object. Only `create` and `update` change anything. */
export type RestoreStep = {
  readonly object: SavedObject
  readonly detail?: string
  /** Saved records or credentials stay unrestored until the user acts. */
  readonly isIncomplete?: boolean
} & (
  | { readonly action: 'create' | 'unchanged' | 'differs' | 'skip' }
  | { readonly action: 'update'; readonly patch: readonly PatchOperation[] }
)
