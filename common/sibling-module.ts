/** The URL of a module beside `moduleUrl`, for a worker thread: `.ts` in a checkout, `.js` in the package. */
export function siblingModule(name: string, moduleUrl: string): URL {
  return new URL(`./${name}.${moduleUrl.endsWith('.ts') ? 'ts' : 'js'}`, moduleUrl)
}
