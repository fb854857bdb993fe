/** SCRAM users. A password is salted here, and never sent. */
import { pbkdf2Sync, randomBytes } from 'node:crypto'
import { describeUserScramCredentialsApi } from '../../broker/protocol/messages/50-describe-user-scram-credentials.ts'
import { alterUserScramCredentialsApi } from '../../broker/protocol/messages/51-alter-user-scram-credentials.ts'
import type { Input } from '../../broker/protocol/schema.ts'
import {
  MIN_SCRAM_ITERATIONS,
  SCRAM_HASHES,
  SCRAM_MECHANISMS,
  SCRAM_SALT_BYTES,
  type ScramMechanism,
} from '../../store/verifiers/scram-verifier.ts'
import { clientCommand, type Invocation } from '../client/actions.ts'
import { checked, type Client } from '../client/client.ts'
import { applyInTurn, ask, CONFIRM_OPTIONS, confirmed } from '../client/confirm.ts'
import { printable, sortedBy, table, warn } from '../client/output.ts'
import { readInput, requireUnreadInput } from '../client/read-input.ts'
import type { Result } from '../shared/command.ts'
import { UsageError } from '../shared/errors.ts'

interface User {
  readonly name: string
  readonly mechanisms: readonly ScramMechanism[]
}

export const userCommand = clientCommand({
  list: {
    summary: 'Lists the users that have a SCRAM password.',
    run: async ({ client }) => {
      const users = await allUsers(client)
      return { json: { users }, text: userTable(users) }
    },
  },
  add: {
    operands: 'USER',
    summary: 'Adds a user, or replaces the password. It asks for the password, or reads it from standard input.',
    options: {
      '--password-file FILE': 'read the password from this file',
      '--mechanism MECHANISM...': 'SCRAM-SHA-256 or SCRAM-SHA-512 (the default for a new user)',
      ...CONFIRM_OPTIONS,
    },
    run: addUser,
  },
  delete: {
    operands: 'USER',
    summary: "Deletes a user's password. The user's ACLs stay.",
    options: CONFIRM_OPTIONS,
    run: deleteUser,
  },
})

function codeOf(mechanism: ScramMechanism): number {
  return SCRAM_MECHANISMS.indexOf(mechanism) + 1
}

async function allUsers(client: Client): Promise<User[]> {
  const { results } = checked(
    await client.send('any', [describeUserScramCredentialsApi, 0, 0], { users: null }),
    'listing users',
  )
  return sortedBy(results, ({ user }) => user).map((result) => {
    const codes = checked(result, `user ${result.user}`).credentialInfos.map(({ mechanism }) => mechanism)
    return { name: result.user, mechanisms: SCRAM_MECHANISMS.filter((each) => codes.includes(codeOf(each))) }
  })
}

async function addUser(invocation: Invocation): Promise<Result> {
  const { args, client, name } = invocation
  if (name.startsWith('User:')) throw args.error("give the user's name without 'User:'")
  const wanted = args.choices('mechanism', SCRAM_MECHANISMS)
  const existing = (await allUsers(client)).find((user) => user.name === name)
  if (existing) warn(`user ${name} exists; this replaces the password`)
  // The old password must not stay valid for another mechanism.
  const mechanisms = [...new Set([...wanted, ...(existing?.mechanisms ?? [])])].sort()
  if (mechanisms.length === 0) mechanisms.push('SCRAM-SHA-512')
  return await confirmed(invocation, {
    json: { name, mechanisms },
    preview: userTable([{ name, mechanisms }]),
    question: existing && 'Replace the password?',
    apply: async () => {
      const password = await readPassword(args.text('password-file') ?? '-')
      await applyInTurn(mechanisms, String, async (mechanism) => {
        const { algorithm, bytes } = SCRAM_HASHES[mechanism]
        const [salt, iterations] = [randomBytes(SCRAM_SALT_BYTES), MIN_SCRAM_ITERATIONS]
        const saltedPassword = pbkdf2Sync(password, salt, iterations, bytes, algorithm)
        await alter(invocation, {
          upsertions: [{ name, mechanism: codeOf(mechanism), iterations, salt, saltedPassword }],
        })
      })
    },
  })
}

async function readPassword(path: string): Promise<string> {
  if (path === '-') requireUnreadInput('a password')
  const isTyped = path === '-' && process.stdin.isTTY
  const text = isTyped ? await ask('Password: ', { isSecret: true }) : await readInput(path)
  const password = /^([^\0\n]+)\n*$/.exec(text)?.[1]
  if (password === undefined) throw new UsageError('the password must be one line, and not empty')
  if (isTyped && (await ask('Again: ', { isSecret: true })) !== password) throw new UsageError('the passwords differ')
  return password
}

async function deleteUser(invocation: Invocation): Promise<Result> {
  const { client, name } = invocation
  const user = (await allUsers(client)).find((each) => each.name === name)
  if (user === undefined) throw new UsageError(printable(`user ${name} does not exist, or has no SCRAM password`))
  return await confirmed(invocation, {
    json: user,
    preview: userTable([user]),
    question: 'Delete the user?',
    apply: () =>
      applyInTurn(user.mechanisms, String, (mechanism) =>
        alter(invocation, { deletions: [{ name, mechanism: codeOf(mechanism) }] }),
      ),
  })
}

/** A request may change a user only once. */
async function alter(
  { client, name }: Invocation,
  change: Input<typeof alterUserScramCredentialsApi.request>,
): Promise<void> {
  checked((await client.send('controller', [alterUserScramCredentialsApi, 0, 0], change)).results[0], `user ${name}`)
}

function userTable(users: readonly User[]): string {
  return table(
    'USER MECHANISMS',
    users.map(({ name, mechanisms }) => [name, mechanisms]),
  )
}
