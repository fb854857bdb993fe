/**
 * int64 values beyond 2^53. Most fields decode to the nearest number, which orders correctly against every offset, id
 * and time that a broker generates. Values that are stored for a client, or returned to it, use {@link Int64}.
 */

/** An exact int64: a number if it is a safe integer, otherwise a bigint. */
export type Int64 = number | bigint

/** The number nearest to the largest int64. It encodes as that value. */
export const INT64_MAX = 2 ** 63

/** Wraps around on overflow, like a Java long. */
export function toInt64(value: bigint): Int64 {
  const wrapped = BigInt.asIntN(64, value)
  return Number.isSafeInteger(Number(wrapped)) ? Number(wrapped) : wrapped
}

/** Undefined if the value is not an integer in the int64 range. */
export function toBigInt64(value: Int64): bigint | undefined {
  if (value === INT64_MAX) return 2n ** 63n - 1n
  if (typeof value === 'number' && !Number.isInteger(value)) return undefined
  const exact = BigInt(value)
  return BigInt.asIntN(64, exact) === exact ? exact : undefined
}

/** `a + b`, wrapping around on overflow. */
export function addInt64(a: Int64, b: Int64): Int64 {
  if (typeof a === 'number' && typeof b === 'number' && Number.isSafeInteger(a + b)) return a + b
  return toInt64(BigInt(a) + BigInt(b))
}
