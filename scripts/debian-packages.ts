/** Records which Debian packages an image's files came from: license notices, and the entries that image scanners read. */
import { execFileSync, spawnSync } from 'node:child_process'
import { realpathSync } from 'node:fs'
import type { RootFileSystem } from './root-file-system.ts'

/** Uses the layout of distroless images: one file per package in `/var/lib/dpkg/status.d`. */
export function recordDebianPackages(image: RootFileSystem, files: readonly string[]): void {
  image.copy('/etc/os-release')
  image.copy('/etc/debian_version')
  for (const name of owningPackages(files)) {
    image.write(`/var/lib/dpkg/status.d/${name}`, execFileSync('dpkg-query', ['--status', name], { encoding: 'utf8' }))
    image.copy(`/usr/share/doc/${name}/copyright`)
  }
}

function owningPackages(files: readonly string[]): Set<string> {
  // dpkg knows a library under /lib or under /usr/lib, and exits with 1 because of the other path.
  const paths = files.flatMap((file) => [file, realpathSync(file)])
  const { stdout, error } = spawnSync('dpkg-query', ['--search', ...paths], { encoding: 'utf8' })
  if (error !== undefined) throw error
  return new Set(stdout.match(/^[a-z0-9.+-]+(?=:)/gm))
}
