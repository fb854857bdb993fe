/** For tests that run the manual's commands word for word. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'yaml'
import { rootFolder } from '../../lib/paths.ts'
import type { KubernetesCluster } from './cluster.ts'
import { ottlaImage } from './images.ts'

/** The code blocks in a section of a page. */
export function commandsOf(page: string, section: string): readonly string[] {
  const text = readFileSync(join(rootFolder, page), 'utf8')
  const body = text.split(/^## /m).find((part) => part.startsWith(`${section}\n`))
  if (body === undefined) throw new Error(`${page} has no section "${section}"`)
  return Array.from(body.matchAll(/^```\n(.*?)^```$/gms), ([, code = '']) => code)
}

/** Gives this checkout's image the name that the chart uses by default. */
export async function loadDefaultImage(cluster: KubernetesCluster): Promise<void> {
  const { appVersion } = parse(readFileSync(join(rootFolder, 'charts/ottla/Chart.yaml'), 'utf8')) as {
    appVersion: string
  }
  await cluster.tagImage(await ottlaImage(cluster), `docker.io/ottla/ottla:${appVersion}`)
}
