interface NamedItem {
  readonly name: string
  readonly mountPath?: unknown
}

/**
 * Lays `change` over `base`, as the fields of a pod template: objects are merged, lists whose items have names are merged by
 * name, and mounts by their path, as a volume may have several; everything else is replaced. Null removes a field. Pure.
 */
export function merged(base: unknown, change: unknown): unknown {
  if (isNamedList(base) && isNamedList(change)) {
    const items = new Map<unknown, unknown>(base.map((item) => [keyOf(item), item]))
    for (const item of change) items.set(keyOf(item), merged(items.get(keyOf(item)), item))
    return [...items.values()]
  }
  if (!isObject(base) || !isObject(change)) return change
  const result: Record<string, unknown> = { ...base }
  for (const [field, value] of Object.entries(change)) {
    if (value === null) Reflect.deleteProperty(result, field)
    else result[field] = merged(result[field], value)
  }
  return result
}

function keyOf({ name, mountPath = name }: NamedItem): unknown {
  return mountPath
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

export function isNamedList(value: unknown): value is readonly NamedItem[] {
  return Array.isArray(value) && value.every((item) => isObject(item) && typeof item['name'] === 'string')
}
