const OPTIONS = {
  'argocd.argoproj.io/sync-options': ['Prune=false', 'Delete=false'],
  'argocd.argoproj.io/compare-options': ['IgnoreExtraneous'],
}

/**
 * Adds the annotations that keep Argo CD from pruning an object. With label tracking, it takes any ownerless object with the
 * instance label for part of the application of that name. Options that are already set keep their values. Pure.
 */
export function withPruneProtection(annotations: Readonly<Record<string, string>> = {}): Record<string, string> {
  const result = { ...annotations }
  for (const [annotation, options] of Object.entries(OPTIONS)) {
    const present = annotations[annotation]?.split(',') ?? []
    const names = present.map(optionName)
    result[annotation] = [...present, ...options.filter((option) => !names.includes(optionName(option)))].join(',')
  }
  return result
}

function optionName(option: string): string {
  return option.replace(/=.*/, '').trim()
}
