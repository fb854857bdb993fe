/** Puts programs of this machine into the root file system of an image, with the shared libraries that they load. Linux, glibc. */
import { execFileSync } from 'node:child_process'
import { chmodSync, copyFileSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'

export const IMAGE_USER_ID = 65_532

export class RootFileSystem {
  readonly folder: string

  /** Makes the folder, empty but for `/tmp` and the files in `/etc` that programs expect. */
  constructor(folder: string) {
    this.folder = resolve(folder)
    rmSync(this.folder, { recursive: true, force: true })
    mkdirSync(this.path('/tmp'), { recursive: true })
    chmodSync(this.path('/tmp'), 0o1777)
    this.write('/etc/passwd', `root:x:0:0::/root:/bin/sh\nottla:x:${IMAGE_USER_ID}:${IMAGE_USER_ID}::/tmp:/bin/sh\n`)
    this.write('/etc/group', `root:x:0:\nottla:x:${IMAGE_USER_ID}:\n`)
    this.write('/etc/nsswitch.conf', 'hosts: files dns\n')
  }

  /** Where a path of the image lies on this machine. */
  path(inImage: string): string {
    return join(this.folder, inImage)
  }

  write(inImage: string, text: string): void {
    mkdirSync(dirname(this.path(inImage)), { recursive: true })
    writeFileSync(this.path(inImage), text)
  }

  /** Copies a file, and not the links that lead to it, to the same place or to another. */
  copy(from: string, inImage = from): void {
    mkdirSync(dirname(this.path(inImage)), { recursive: true })
    copyFileSync(from, this.path(inImage))
  }

  /** What programs and libraries load, the loader among it; what lies in the image already stays where it is. */
  copyLibrariesOf(files: readonly string[]): string[] {
    const libraries = files.flatMap((file) => {
      const list = execFileSync('ldd', [file], { encoding: 'utf8' })
      return [...list.matchAll(/(?:=>\s+|^\s*)(\/\S+)/gm)].map(([, path = '']) => path)
    })
    const copied = [...new Set(libraries)].filter((library) => !library.startsWith(`${this.folder}/`))
    for (const library of copied) this.copy(library)
    return copied
  }
}

/** All files below a folder whose names end so. */
export function filesIn(folder: string, ending: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith(ending))
    .map((name) => join(folder, name))
}
