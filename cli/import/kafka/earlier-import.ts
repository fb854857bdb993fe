/** Keeps a second import from leaving access in place that Kafka has revoked since the first. */
import { isDeepStrictEqual } from 'node:util'
import { splitBundle } from '../../../common/certificates.ts'
import { readInput } from '../../client/read-input.ts'
import { readConfigFile } from '../../start/config-file.ts'
import { DEFAULTS, parseStartSecurity, type SecureListener } from '../../start/security/options.ts'
import { Settings } from '../../start/settings.ts'
import type { Plan, PlannedResource } from './convert.ts'
import type { Report } from './report.ts'

const USER_LIST = '# The imported Users. With this list, the next import revokes those that Kafka no longer has.'
const MAX_SECRETS_BYTES = 32 * 2 ** 20
const SWITCHES = ['auto.create.topics.enable', 'delete.topic.enable']

/** Comments for the Secrets file. */
export function userListText({ resources }: Plan): string {
  const lines = resources.flatMap(({ name, spec }) =>
    'principal' in spec ? `# User ${name} ${Buffer.from(spec.principal).toString('base64')}` : [],
  )
  return [USER_LIST, ...lines, ''].join('\n')
}

/** `kubectl apply` deletes nothing, so a User that is gone stays in the manifests, without a password and ACLs. Errors: UsageError. */
export async function withRevokedUsers(plan: Plan, secretsFile: string, report: Report): Promise<Plan> {
  const text = await readInput(secretsFile, MAX_SECRETS_BYTES)
  if (text !== '' && !text.includes(USER_LIST))
    report.addWiderAccess('this file lists no earlier Users. Delete those that the new manifests lack.', secretsFile)
  const planned = new Set(plan.resources.flatMap(({ kind, name }) => (kind === 'User' ? name : [])))
  const revoked = [...text.matchAll(/^# User (\S+) (\S+)$/gm)].flatMap(
    ([, name = '', encoded = '']): PlannedResource[] => {
      if (planned.has(name)) return []
      report.add('Access', 'Gone from Kafka: these Users lose their password and ACLs. You can delete them.', name)
      return [{ kind: 'User', name, spec: { principal: Buffer.from(encoded, 'base64').toString(), acls: [] } }]
    },
  )
  return { ...plan, resources: [...plan.resources, ...revoked] }
}

/** A standalone cluster's config file is kept, and an outdated entry cannot be told from its user's edit. Errors: UsageError. */
export async function compareConfigFile(plan: Plan, path: string, report: Report): Promise<void> {
  const settings = new Settings()
  await readConfigFile(path, settings)
  const { securityKeys, configs } = settings
  const plaintext = { name: 'PLAINTEXT', host: '', port: 0, advertised: { host: '', port: 0 } }
  const kept = securityKeys ? parseStartSecurity(securityKeys, [plaintext], 1, 0) : { ...DEFAULTS, listeners: [] }
  const wanted = { ...DEFAULTS, ...plan.security }
  const wider = (subject: string): void =>
    report.addWiderAccess(`${path} has this, and Kafka does not. Edit the file.`, subject)
  const lacking = (subject: string): void =>
    report.addGap('Access', `Kafka has this, and ${path} does not. Edit the file.`, subject)
  if (wanted.authorization === 'Enforce') {
    if (kept.authorization !== 'Enforce') wider(`authorization: ${kept.authorization}`)
    for (const name of kept.superUsers) if (!wanted.superUsers.includes(name)) wider(`the super user ${name}`)
    for (const name of wanted.superUsers) if (!kept.superUsers.includes(name)) lacking(`the super user ${name}`)
  }
  if (kept.plaintext !== wanted.plaintext) (kept.plaintext === 'Enabled' ? wider : lacking)('plaintext: Enabled')
  for (const name of SWITCHES)
    if (/^false$/i.test(plan.config[name] ?? '') && !/^false$/i.test(configs.get(name)?.value ?? ''))
      wider(`${name}=true`)
  const trusted = certificatesOf(plan.clientCa ?? '')
  for (const listener of kept.listeners) {
    if (!plan.listeners.some((each) => isAlike(each, listener))) wider(`a listener like ${listener.name}`)
    const caFile = listener.tls?.clientCaFile
    if (caFile === undefined) continue
    const own = certificatesOf(await readInput(caFile))
    if (!own.isSubsetOf(trusted)) wider(`a CA in ${caFile}`)
    if (!trusted.isSubsetOf(own)) lacking('a CA of --client-ca')
  }
  for (const listener of plan.listeners)
    if (!kept.listeners.some((each) => isAlike(each, listener)))
      lacking(
        `a listener ${listener.tls ? 'with' : 'without'} TLS, for ${listener.authentication?.join(', ') ?? 'everyone'}`,
      )
}

function isAlike(...listeners: readonly [SecureListener, SecureListener]): boolean {
  const [a, b] = listeners.map(({ tls, authentication }) => [!tls, tls?.principalMappingRules, new Set(authentication)])
  return isDeepStrictEqual(a, b)
}

function certificatesOf(pem: string): Set<string> {
  return new Set(splitBundle(pem).map((each) => each.replace(/\s/g, '')))
}
