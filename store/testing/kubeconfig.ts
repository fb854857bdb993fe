import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { stringify } from 'yaml'

/** Writes a kubeconfig with one context, all of whose parts are named `test`; returns its path. */
export function writeKubeconfig(directory: string, cluster: object, user: object = { token: 'secret' }): string {
  const file = join(directory, 'kubeconfig')
  const config = {
    'current-context': 'test',
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
    clusters: [{ name: 'test', cluster }],
    users: [{ name: 'test', user }],
  }
  writeFileSync(file, stringify(config))
  return file
}
