/** Powers of ten. */
const DECIMAL: Readonly<Record<string, number>> = { n: -9, u: -6, m: -3, k: 3, M: 6, G: 9, T: 12, P: 15, E: 18 }
const BINARY: Readonly<Record<string, number>> = {
  Ki: 2 ** 10,
  Mi: 2 ** 20,
  Gi: 2 ** 30,
  Ti: 2 ** 40,
  Pi: 2 ** 50,
  Ei: 2 ** 60,
}

/**
 * The number that a Kubernetes quantity stands for (`100Gi`, `500m`, `1e9`), the same for all its forms; undefined for a text that
 * is none.
 */
export function quantityValue(quantity: number | string): number | undefined {
  const [, digits = '', suffix = ''] = /^([+-]?[\d.]+(?:[eE][+-]?\d+)?)([a-zA-Z]*)$/.exec(String(quantity)) ?? []
  const power = DECIMAL[suffix]
  const factor = suffix === '' || power !== undefined ? 1 : BINARY[suffix]
  // Read in one go: a product with a power of ten is rounded, and would differ.
  const value = digits === '' ? Number.NaN : Number(power === undefined ? digits : `${digits}e${power}`)
  return factor === undefined || Number.isNaN(value) ? undefined : value * factor
}

/** Bytes as a quantity, in the largest binary unit that is exact. */
export function quantityText(bytes: number): string {
  const [suffix, factor] = Object.entries(BINARY).findLast(([, each]) => bytes >= each && bytes % each === 0) ?? ['', 1]
  return `${bytes / factor}${suffix}`
}
