import { setFlagsFromString } from 'node:v8'

/**
 * Lets the old generation grow by half between major collections. V8 allows it to quadruple on a large machine, which buys a
 * broker no speed. Call this after startup: a changed flag invalidates Node's cache of compiled code.
 */
export function limitHeapGrowth(): void {
  setFlagsFromString('--heap-growing-percent=50')
}
