/**
 * Applies a plan to a stopped standalone cluster. Users, quotas and group configs go to its metadata store, as if Kafka's tools
 * had set them; the rest goes to a config file. That file is absent meanwhile, so an interrupted import, which may lack a Deny, cannot be started.
 */
import { existsSync, realpathSync } from 'node:fs'
import { rename } from 'node:fs/promises'
import { isAbsolute, join } from 'node:path'
import { systemClock } from '../../../common/clock.ts'
import { NodeDisk } from '../../../common/disk-node.ts'
import { createLogger } from '../../../common/logger.ts'
import { systemRandom } from '../../../common/random.ts'
import { refOf } from '../../../crds/types/resource.ts'
import { verifierIdOf } from '../../../crds/types/user.ts'
import { openLocalStore } from '../../../store/local/local-store.ts'
import type { ResourceStore } from '../../../store/resource-store.ts'
import { FileVerifierStore } from '../../../store/verifiers/file-verifier-store.ts'
import { newVerifierId } from '../../../store/verifiers/scram-verifier.ts'
import type { VerifierStore } from '../../../store/verifiers/verifier-store.ts'
import { takeDataDir } from '../../shared/data-dir.ts'
import { UsageError } from '../../shared/errors.ts'
import { isMap } from '../../shared/yaml-file.ts'
import { readConfigFile } from '../../start/config-file.ts'
import { Settings } from '../../start/settings.ts'
import { yamlText } from '../manifests.ts'
import { IMPORTED_LABEL } from './conversion.ts'
import { PLANNED_KINDS, type Plan } from './convert.ts'
import { writePrivateFile } from './private-file.ts'

export const CONFIG_FILE = 'ottla.yaml'
export const DATA_DIRECTORY = 'data'
const PARKED_FILE = `${CONFIG_FILE}.import-incomplete`

/** That of an earlier import, complete or not. */
export function keptConfigFile(directory: string): string | undefined {
  return [CONFIG_FILE, PARKED_FILE].map((name) => join(directory, name)).find((each) => existsSync(each))
}

/**
 * `directory` is absolute. An existing config file is kept: it has the user's edits and promotions. Resolves with the principals
 * that have lost their password. Errors: UsageError, StoreError.
 */
export async function applyStandalone(plan: Plan, directory: string): Promise<string[]> {
  const dataDir = join(directory, DATA_DIRECTORY)
  const file = join(directory, CONFIG_FILE)
  const parked = join(directory, PARKED_FILE)
  const [disk, logger] = [new NodeDisk(), createLogger('warn')]
  const lock = await takeDataDir(disk, dataDir)
  try {
    const kept = keptConfigFile(directory)
    if (kept !== undefined) await checkConfig(plan, kept, dataDir)
    const folder = join(dataDir, 'metadata')
    const store = await openLocalStore({
      disk,
      folder,
      clock: systemClock,
      random: systemRandom,
      logger,
      isStandalone: true,
    })
    const verifiers = new FileVerifierStore(join(dataDir, 'security', 'verifiers'), logger)
    const park = async (): Promise<void> => {
      if (kept === file) await rename(file, parked)
      await disk.syncFolder(directory)
    }
    const principals = async (): Promise<Set<string>> =>
      new Set((await verifiers.read()).values().map(({ principal }) => principal))
    const before = await principals()
    await replaceResources(plan, store, verifiers, park).finally(() => store.close())
    await (kept === undefined ? writeConfig(plan, directory) : rename(parked, file))
    await disk.syncFolder(directory)
    return [...before.difference(await principals())].sort()
  } finally {
    lock.release()
  }
}

/** Refuses a config file with which the imported ACLs would have no effect. */
async function checkConfig(plan: Plan, path: string, dataDir: string): Promise<void> {
  const settings = new Settings()
  await readConfigFile(path, settings)
  const used = settings.text('dataDir') ?? ''
  if (isAbsolute(used) && !(existsSync(used) && realpathSync(used) === realpathSync(dataDir)))
    throw new UsageError(
      `nothing was imported: the dataDir of ${path} is ${used}, but the import writes to ${dataDir}; correct it, or make that a link to it`,
    )
  const security = settings.securityKeys?.security
  if (plan.security?.authorization && !(isMap(security) && security['authorization']))
    throw new UsageError(
      `nothing was imported: Kafka enforces ACLs, but ${path} does not set security.authorization; set it to Enforce`,
    )
}

/** Replaces what an earlier import created, and nothing else. */
async function replaceResources(
  { resources }: Plan,
  store: ResourceStore,
  verifiers: VerifierStore,
  beforeChange: () => Promise<void>,
): Promise<void> {
  const stored = (await Promise.all(PLANNED_KINDS.map((kind) => store.list(kind)))).flat()
  const { imported = [], own = [] } = Object.groupBy(stored, ({ metadata }) =>
    metadata.labels?.[IMPORTED_LABEL] ? 'imported' : 'own',
  )
  const planned = new Set(resources.map(({ kind, name }) => `${kind} ${name}`))
  const conflict = own.map(({ kind, metadata }) => `${kind} ${metadata.name}`).find((each) => planned.has(each))
  if (conflict !== undefined)
    throw new UsageError(`nothing was imported: the cluster has its own ${conflict}; delete it there or on Kafka`)
  await beforeChange()
  for (const each of imported) await store.delete(each.kind, refOf(each))
  await verifiers.remove(imported.flatMap((each) => (each.kind === 'User' ? (verifierIdOf(each) ?? []) : [])))
  for (const { kind, name, spec, verifier } of resources) {
    const verifierId = newVerifierId()
    if (verifier) await verifiers.add(verifierId, verifier)
    const metadata = { namespace: store.namespace, name, labels: { [IMPORTED_LABEL]: 'kafka' } }
    await store.create({ kind, metadata, spec: { ...spec, ...(verifier && { password: { verifierId } }) } })
  }
}

async function writeConfig(
  { brokers, config, security, listeners, clientCa, mirrors }: Plan,
  directory: string,
): Promise<void> {
  const write = async (name: string, text: string | undefined): Promise<string | undefined> => {
    if (text) await writePrivateFile(join(directory, name), text)
    return text && join(directory, name)
  }
  const { ca, username, password, cert, key } = mirrors.credentials
  const login = {
    caFile: await write('mirror-ca.crt', ca),
    username,
    passwordFile: await write('mirror.password', password),
    certFile: await write('mirror.crt', cert),
    keyFile: await write('mirror.key', key),
  }
  const clientCaFile = await write('client-ca.crt', clientCa)
  const settings = {
    dataDir: join(directory, DATA_DIRECTORY),
    brokers,
    config,
    security,
    listeners:
      security &&
      listeners.map(({ tls, ...rest }) => ({
        ...rest,
        tls: tls?.clientCaSecretName ? { clientCaFile, principalMappingRules: tls.principalMappingRules } : tls,
      })),
    mirrors: [...mirrors.specs].map(([name, spec]) => ({ name, ...spec, source: { ...spec.source, ...login } })),
  }
  await write(CONFIG_FILE, yamlText([settings]))
}
