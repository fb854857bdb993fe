import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'

/** Each layer may import from `below` and from the layers before it. */
function layers(below: readonly string[], names: readonly string[]): Record<string, readonly string[]> {
  return Object.fromEntries(names.map((name, index) => [name, [...below, ...names.slice(0, index)]]))
}

const CRDS = ['crds/types', 'crds/rules', 'crds/schemas']
const BASE = ['common', 'config', ...CRDS, 'store']
const STORAGE_LAYERS = [
  'coalesced.ts',
  'log-dir.ts',
  'segment',
  'producer',
  'validation',
  'write',
  'read',
  'log',
  'remote',
  'log-cleaner',
  'recovery',
].map((name) => `broker/storage/${name}`)
/** The layers, and the log manager on top of them. */
const STORAGE = [...STORAGE_LAYERS, 'broker/storage']
const KUBERNETES = ['', '/listeners', '/cluster', '/operator.ts'].map((name) => `operator/kubernetes${name}`)

/** What each room may import besides itself. A broken arrow is a design error (see docs/design/architecture.md). */
const ALLOWED: Readonly<Record<string, readonly string[]>> = {
  ...layers(['package.json'], BASE),
  'broker/protocol': ['common'],
  ...layers(['common', 'config', ...CRDS, 'broker/protocol'], STORAGE),
  ...layers([...BASE, 'broker/protocol'], ['broker/metadata', 'broker/peers']),
  ...layers(
    [...BASE, 'broker/protocol', ...STORAGE, 'broker/metadata', 'broker/peers'],
    [
      'broker/replication',
      'broker/coordinator',
      'broker/quota',
      'broker/security',
      'broker/network',
      'broker/admin',
      'broker/lifecycle',
      'broker/recovery',
      'broker/share',
      'broker/tiering',
      'broker/mirror',
      'broker/handlers',
      'broker/broker.ts',
      'broker/metrics',
      'broker/web',
      'broker/broker-server.ts',
    ],
  ),
  ...layers(BASE, ['operator/planner', 'operator/resources', 'operator/controllers', ...KUBERNETES]),
  cli: [
    ...BASE,
    'broker/protocol',
    'broker/coordinator',
    ...STORAGE,
    'broker/peers',
    'broker/quota',
    'broker/security',
    'broker/network',
    'broker/admin',
    'broker/lifecycle',
    'broker/recovery',
    'broker/broker.ts',
    'broker/web',
    'broker/broker-server.ts',
    'operator/controllers',
    'operator/resources',
    ...KUBERNETES,
  ],
  'cli/embedded': [
    ...BASE,
    'broker/protocol',
    'broker/network',
    'broker/admin',
    'broker/lifecycle',
    'broker/broker.ts',
    'broker/broker-server.ts',
    'cli',
  ],
}

const root = join(import.meta.dirname, '..')
const IMPORT =
  /^\s*(?:import|export)\b[^'"]*?\bfrom\s+['"](\.[^'"]+)['"]|^\s*import\s+['"](\.[^'"]+)['"]|\bimport\(\s*['"](\.[^'"]+)['"]\s*\)/gm

/** The innermost room that holds `path`. */
function roomOf(path: string): string {
  const parent = dirname(path)
  return path in ALLOWED || parent === '.' ? path : roomOf(parent)
}

function sources(directories = 'common,config,crds,store,broker,operator,cli'): string[] {
  return globSync(`{${directories}}/**/*.{ts,cts}`, { cwd: root, exclude: ['**/node_modules', '**/.cache'] })
}

function productSources(): string[] {
  return sources().filter((path) => !/\.(test|conformance)\.ts$/.test(path) && !path.includes('/testing/'))
}

function importsOf(path: string): string[] {
  return [...readFileSync(join(root, path), 'utf8').matchAll(IMPORT)].map((match) =>
    relative(root, join(root, dirname(path), match[1] ?? match[2] ?? match[3] ?? '')),
  )
}

describe('import directions', () => {
  it('finds the sources and their imports', () => {
    assert.ok(sources().length > 50)
    const [match] = [..."import { a } from './b.ts'".matchAll(IMPORT)]
    assert.equal(match?.[1], './b.ts')
  })

  it('point one way', () => {
    const broken: string[] = []
    for (const path of productSources()) {
      const room = roomOf(path)
      const allowed = ALLOWED[room]
      if (allowed === undefined) {
        broken.push(`${path} is in no known room`)
        continue
      }
      for (const target of importsOf(path)) {
        const targetRoom = roomOf(target)
        if (targetRoom !== room && !allowed.includes(targetRoom)) broken.push(`${path} imports ${target}`)
        if (target.includes('/testing/')) broken.push(`${path} imports ${target}, which is for tests`)
      }
    }
    assert.deepEqual(broken, [])
  })

  it('never lead into e2e/ from outside it', () => {
    const outside = [...sources(), ...sources('charts,examples,scripts,simulation')]
    const importers = outside.filter((path) => importsOf(path).some((target) => target.startsWith('e2e/')))
    assert.deepEqual(importers, [])
  })

  it('of no file form a cycle', () => {
    const graph = new Map(
      [...sources(), ...sources('e2e,simulation,scripts,examples')].map((path) => [path, importsOf(path)]),
    )
    const done = new Set<string>()
    const visit = (path: string, trail: readonly string[]): void => {
      const at = trail.indexOf(path)
      assert.ok(at < 0, `a cycle of imports: ${[...trail.slice(at), path].join(' -> ')}`)
      if (done.has(path)) return
      for (const target of graph.get(path) ?? []) visit(target, [...trail, path])
      done.add(path)
    }
    for (const path of graph.keys()) visit(path, [])
  })
})
