/** The rights that the manual lists for a Mirror's user. The suite grants these and no others. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { rootFolder } from '../lib/paths.ts'

export interface Right {
  readonly resourceType: string
  readonly operation: string
}

export function documentedRights(): Right[] {
  const page = readFileSync(join(rootFolder, 'docs/operate/mirroring.md'), 'utf8')
  const section = /^## Rights on the source$(.*?)^## /ms.exec(page)?.[1] ?? ''
  const rows = [...section.matchAll(/^\| (\w+) +\| `(\w+)` +\|/gm)]
  assert.notEqual(rows.length, 0, 'the manual lists no rights')
  return rows.map(([, resourceType = '', operation = '']) => ({ resourceType, operation }))
}
