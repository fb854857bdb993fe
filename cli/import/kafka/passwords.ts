/** One verifier for each user. PLAIN passwords are salted here, so no output has them. */
import { unescape as percentDecode } from 'node:querystring'
import { isReservedPrincipal, MAX_PRINCIPAL_LENGTH } from '../../../crds/types/user.ts'
import {
  createVerifier,
  formatVerifier,
  matchesPassword,
  MAX_SALT_BYTES,
  MAX_SCRAM_ITERATIONS,
  MIN_SCRAM_ITERATIONS,
  parseVerifier,
  SCRAM_MECHANISMS,
  type ScramVerifier,
} from '../../../store/verifiers/scram-verifier.ts'
import { MAX_VERIFIERS } from '../../../store/verifiers/verifier-store.ts'
import { UsageError } from '../../shared/errors.ts'
import { superUsersOf, type Conversion } from './conversion.ts'
import type { ScramUser } from './describe-kafka.ts'
import type { PlainUser } from './kafka-files.ts'
import { checksPasswords, mechanismsOf, plainOrigin, plainPasswords, type KafkaListener } from './kafka-listeners.ts'

const NO_DUMP = 'No password: pass a current dump as --metadata.'
const UNUSED =
  'Left out: no listener of Kafka uses this password for clients. Its mechanism is off, its listener is left out, or a plugin or another JAAS config applies.'

/** By principal. Errors: UsageError. */
export async function convertPasswords(
  conversion: Conversion,
  listeners: readonly KafkaListener[],
): Promise<Map<string, ScramVerifier>> {
  const { target, report } = conversion
  const verifiers = scramVerifiers(conversion, listeners)
  const scramUsers = new Set(verifiers.keys())
  const plainUsers = activePlainUsers(conversion, listeners)
  const { size } = new Set([...verifiers.keys(), ...plainUsers.map(([name]) => name)])
  if (size > MAX_VERIFIERS)
    throw new UsageError(
      `${size} users have a password, but a cluster can have ${MAX_VERIFIERS}; remove unused ones from the files`,
    )
  for (const [name, password] of plainUsers) {
    const known = verifiers.get(name)
    // Taken literally, it would be a password that anyone can guess.
    if (/\$\{.+\}/.test(password))
      report.addGap('Access', 'No PLAIN password: it is a ${...} placeholder. Write the value in its place.', name)
    else if (known === undefined) verifiers.set(name, await createVerifier(name, password))
    else if (!(await acceptsPlain(known, password)))
      report.addGap(
        'Access',
        'A user has one password. Its SCRAM password, or else its first PLAIN password, replaces the others.',
        name,
      )
  }
  for (const name of verifiers.keys()) {
    if (name !== '' && name.length <= MAX_PRINCIPAL_LENGTH && !isReservedPrincipal(name, target)) continue
    verifiers.delete(name)
    report.addGap('Access', 'No password: the name is reserved or too long. These clients need another name.', name)
  }
  for (const listener of listeners) await reportNewLogins(conversion, listener, verifiers, scramUsers)
  return verifiers
}

/** Kafka has passwords for each listener and mechanism. A verifier is valid on every listener that can check it. */
async function reportNewLogins(
  conversion: Conversion,
  listener: KafkaListener,
  verifiers: ReadonlyMap<string, ScramVerifier>,
  scramUsers: ReadonlySet<string>,
): Promise<void> {
  const enabled = mechanismsOf(listener)
  if (enabled.includes('PLAIN') && enabled.some((each) => each.startsWith('SCRAM')))
    conversion.report.add(
      'Access',
      'Here, a user can present the same password with PLAIN or with SCRAM.',
      listener.name,
    )
  const passwords = plainPasswords(conversion, listener)
  for (const [name, { credentials }] of verifiers) {
    const password = passwords.get(name)
    const forPlain = enabled.includes('PLAIN') && SCRAM_MECHANISMS.find((each) => credentials[each])
    for (const mechanism of SCRAM_MECHANISMS) {
      const credential = credentials[mechanism]
      if (credential === undefined || !(enabled.includes(mechanism) || mechanism === forPlain)) continue
      if (scramUsers.has(name) && checksPasswords(conversion, listener, mechanism)) continue
      if (password !== undefined && (await matchesPassword(mechanism, credential, password))) continue
      conversion.report.addWiderAccess(
        'a password is valid on every SASL listener, but Kafka refuses it on this one.',
        `${name}${superUsersOf(conversion).has(`User:${name}`) ? ' (a super user)' : ''} on ${listener.name}`,
      )
    }
  }
}

function activePlainUsers(conversion: Conversion, listeners: readonly KafkaListener[]): PlainUser[] {
  const { kafka, files, report } = conversion
  const origins = listeners.flatMap((each) => plainOrigin(conversion, each) ?? [])
  for (const origin of origins) {
    if (!files.plainUsers.has(origin))
      report.addGap(
        'Access',
        'Kafka reads PLAIN users from here, but neither --server-config nor --jaas has it.',
        origin,
      )
    else if (kafka.brokers.some(({ dynamic }) => dynamic.has(origin)))
      report.addWiderAccess('a dynamic config overrides the file, whose users may have been removed.', origin)
  }
  return [...files.plainUsers].flatMap(([origin, users]) => {
    if (origins.includes(origin)) return users
    for (const [name] of users) report.add('Access', UNUSED, `${name} (${origin})`)
    return []
  })
}

/** Where Kafka lists its users, that list decides: an old dump must not bring a deleted user back. */
function scramVerifiers(conversion: Conversion, listeners: readonly KafkaListener[]): Map<string, ScramVerifier> {
  const { kafka, files, report } = conversion
  const unused = SCRAM_MECHANISMS.filter(
    (each) => !listeners.some((listener) => checksPasswords(conversion, listener, each)),
  )
  if (kafka.scramUsers === undefined && files.credentials.length === 0 && unused.length < SCRAM_MECHANISMS.length)
    report.addGap('Access', NO_DUMP, 'all SCRAM users')
  const label = ({ name, mechanism, iterations }: ScramUser): string =>
    `${name} (${mechanism}, ${iterations} iterations)`
  const names = new Set(files.credentials.map(({ name }) => name))
  // With ZooKeeper, some releases list the names percent-encoded.
  const listed = kafka.scramUsers?.map((user) =>
    names.has(user.name) ? user : { ...user, name: percentDecode(user.name) },
  )
  const missing = listed && new Set(listed.map(label))
  const verifiers = new Map<string, ScramVerifier>()
  for (const dumped of files.credentials) {
    const { name: principal, mechanism, ...credential } = dumped
    const verifier = { principal, credentials: { ...verifiers.get(principal)?.credentials, [mechanism]: credential } }
    if (missing?.delete(label(dumped)) === false)
      report.add('Access', 'Left out: --metadata has this password, but Kafka does not.', label(dumped))
    else if (unused.includes(mechanism)) report.add('Access', UNUSED, label(dumped))
    else if (parseVerifier(formatVerifier(verifier)) === undefined) {
      const limits = `${MIN_SCRAM_ITERATIONS} to ${MAX_SCRAM_ITERATIONS} iterations, and a salt of 1 to ${MAX_SALT_BYTES} bytes`
      report.addGap('Access', `No password: it needs ${limits}. Set it again.`, label(dumped))
    } else verifiers.set(principal, verifier)
  }
  for (const user of listed ?? [])
    if (missing?.has(label(user)) && !unused.includes(user.mechanism)) report.addGap('Access', NO_DUMP, label(user))
  return verifiers
}

/** As a broker checks it. */
async function acceptsPlain({ credentials }: ScramVerifier, password: string): Promise<boolean> {
  for (const mechanism of SCRAM_MECHANISMS) {
    const credential = credentials[mechanism]
    if (credential !== undefined) return await matchesPassword(mechanism, credential, password)
  }
  return false
}
