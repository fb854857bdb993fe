import { StoreError, type Kind, type Kinds } from '../../store/resource-store.ts'
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'

/** Of those that change the same at once, one gets through each time. */
const MAX_ATTEMPTS = 100

/**
 * Changes an object of the store by what it was read to be, and again when others were quicker. What is refused though nobody
 * changed the object breaks a schema, and is told.
 */
export async function againOnRaces<R extends Kinds[Kind] | undefined, T>(
  read: () => Promise<R>,
  change: (object: R) => Promise<T>,
): Promise<T> {
  let refusal: { readonly error: StoreError; readonly version: string | undefined } | undefined
  for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
    const object = await read()
    const version = object?.metadata.resourceVersion
    if (refusal?.error.reason === 'Invalid' && refusal.version === version) throw refusal.error
    try {
      return await change(object)
    } catch (error) {
      const isRace = error instanceof StoreError && ['Invalid', 'Conflict', 'AlreadyExists'].includes(error.reason)
      if (!isRace) throw error
      refusal = { error, version }
    }
  }
  throw new KafkaError(ErrorCode.REQUEST_TIMED_OUT, 'The resource keeps being modified concurrently. Retry later.')
}
