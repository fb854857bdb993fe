/** Three brokers and real clients, all configured with the blocks of docs/security/authentication.md. */
import assert from 'node:assert/strict'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { findClients } from '../interop/install-clients.ts'
import { KafkaTools } from '../kafka/tools.ts'
import { freePort } from '../../common/testing/net.ts'
import { makeRunFolder, rootFolder } from '../lib/paths.ts'
import { LongProcess, runProgram, runProgramOk } from '../../common/testing/process.ts'
import { buildsSinceFormat, JOURNAL_BUILD, releasedCheckout, TRANSACTIONS_BUILD } from '../lib/released.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { startIdentityProvider, TOKEN_SECONDS, type IdentityProvider } from './identity-provider.ts'

const PASSWORD = 'correct-horse'
/** Outlasts two tokens. */
const SECONDS = 2 * TOKEN_SECONDS + 1
const CLIENTS = ['Java', 'librdkafka', 'KafkaJS'] as const
const LOGINS = ['SCRAM-SHA-512', 'SCRAM-SHA-256', 'PLAIN', 'OIDC', 'certificate']
const START = ['start', '--brokers', '3', '--port', '0', '--http-port', '0']

describe('logins of real clients', () => {
  let cwd: string
  let page: string
  let provider: IdentityProvider
  let ottla: LongProcess
  let outcomes: string
  let records: Set<string>
  const log: string[] = []

  const block = (title: string): string | undefined =>
    new RegExp(`^(?:#|//) ${title}\n([^]*?\n)(?:\n|\`)`, 'm').exec(page)?.[1]
  const fileOf = (client: string, login: string): string =>
    `${client}-${login}.${client === 'KafkaJS' ? 'mjs' : 'properties'}`
  const kcat = (login: string, ...args: string[]) =>
    runProgram('kcat', ['-F', fileOf('librdkafka', login), ...args], { cwd })
  const readRecords = async () => new Set((await kcat('certificate', '-C', '-e', '-t', 'orders')).stdout.split('\n'))

  function writeConfigs(client: string): string[] {
    const scram = block(`${client}: SCRAM`) ?? assert.fail(`no SCRAM block for ${client}`)
    const variants: Record<string, string> = {
      wrong: scram.replace(PASSWORD, 'wrong-horse'),
      ...(client === 'Java' && { transactions: `${scram}transactional.id=logins\n` }),
    }
    for (const login of LOGINS) {
      variants[login] =
        block(`${client}: ${login}`) ??
        scram.replace(/scram-sha-512/i, client === 'KafkaJS' ? login.toLowerCase() : login)
    }
    return Object.entries(variants).map(([login, text]) => {
      writeFileSync(join(cwd, fileOf(client, login)), `${block(`${client}: TLS`) ?? ''}${text}`)
      return fileOf(client, login)
    })
  }

  async function startBrokers(): Promise<void> {
    log.length = 0
    const onLine = (line: string): number => log.push(line)
    ottla = new LongProcess(process.execPath, [join(rootFolder, 'cli', 'main.ts'), ...START, 'ottla.yaml'], {
      cwd,
      onLine,
      onErrorLine: onLine,
    })
    await waitFor('the brokers', 60_000, () => {
      assert.equal(ottla.exited, undefined, ottla.recentErrors())
      return log.find((line) => line.includes('is ready'))
    })
  }

  before('start the brokers', async () => {
    cwd = makeRunFolder('security')
    provider = await startIdentityProvider()
    const port = await freePort(6)
    page = readFileSync(join(rootFolder, 'docs/security/authentication.md'), 'utf8')
      .replace(/\b9[01]93\b/g, (documented) => String(documented === '9093' ? port : port + 3))
      .replaceAll('https://sso.example.com/token', provider.tokenUrl)
      .replaceAll('https://sso.example.com', provider.issuer)
      .replaceAll('PASSWORD', PASSWORD)
    const config =
      'config: { num.partitions: 3, transaction.state.log.num.partitions: 1, connections.max.reauth.ms: 8000 }'
    writeFileSync(
      join(cwd, 'ottla.yaml'),
      block('ottla.yaml')?.replace('security:', `${config}\n$&\n  httpsPort: 0`) ?? '',
    )
    writeFileSync(join(cwd, 'admin.password'), `${PASSWORD}\n`)
    writeFileSync(join(cwd, 'sso-ca.crt'), provider.ca)
    await startBrokers()
  })

  before('run all clients at once', async () => {
    const { folders } = await KafkaTools.open()
    const { nativeNode, npmFolder } = findClients()
    const [java = [], librdkafka = [], kafkaJs = []] = CLIENTS.map(writeConfigs)
    await runProgramOk('kcat', ['-F', fileOf('librdkafka', 'PLAIN'), '-P', '-t', 'orders'], { cwd, input: 'first\n' })
    const jvm = [
      '-XX:TieredStopAtLevel=1',
      '-cp',
      join(folders.jars, '*'),
      `-Dlog4j2.configurationFile=${folders.log4jConfig}`,
      `-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${provider.tokenUrl}`,
    ]
    const run = (command: string, flags: string[], program: string, files: string[]) =>
      runProgramOk(command, [...flags, join(import.meta.dirname, program), String(SECONDS), ...files], {
        cwd,
        env: { OTTLA_E2E_CLIENTS: npmFolder },
      })
    const results = await Promise.all([
      run('java', jvm, 'Logins.java', java),
      // librdkafka retries a wrong password forever, so kcat tries that one.
      run(nativeNode, [], 'logins.mjs', [...librdkafka.filter((file) => !file.includes('wrong')), ...kafkaJs]),
    ])
    outcomes = results.map(({ stdout }) => stdout).join('')
    records = await readRecords()
  })

  after(async () => {
    provider.close()
    await ottla.stop()
    rmSync(cwd, { recursive: true })
  })

  for (const file of [
    ...CLIENTS.flatMap((client) => LOGINS.map((login) => fileOf(client, login))),
    fileOf('Java', 'transactions'),
  ]) {
    it(`${file} produces for longer than two sessions and tokens last`, () => {
      assert.equal(
        outcomes.split('\n').find((line) => line.startsWith(file)),
        `${file}=ok`,
      )
      for (let second = 0; second < SECONDS; second++) assert.ok(records.has(`${file} ${second}`), `record ${second}`)
    })
  }

  it("accepts SCRAM from kcat's older librdkafka", async () => {
    assert.match((await kcat('SCRAM-SHA-256', '-L')).stdout, /3 brokers/)
  })

  it('reports a wrong password to each client, and logs no secret', async () => {
    assert.match(outcomes, /Java-wrong.properties=.*SaslAuthenticationException/)
    assert.match(outcomes, /KafkaJS-wrong.mjs=.*invalid credentials/)
    assert.match((await kcat('wrong', '-L', '-m', '2')).stderr, /invalid credentials/)
    assert.match(log.join('\n'), /wrong password/)
    assert.deepEqual(
      log.filter((line) => /horse|eyJhbGci|PRIVATE KEY|"level":"error"/.test(line)),
      [],
    )
  })

  it('leaves a data directory that no release serves without security', async () => {
    assert.equal((await ottla.stop()).code, 0)
    for (const commit of [
      undefined,
      TRANSACTIONS_BUILD,
      JOURNAL_BUILD,
      ...buildsSinceFormat(1).map((each) => each.commit),
    ]) {
      const checkout = commit === undefined ? rootFolder : await releasedCheckout(commit)
      const { status, stderr } = await runProgram(process.execPath, [join(checkout, 'cli', 'main.ts'), ...START], {
        cwd,
        timeoutMs: 30_000,
      })
      assert.notEqual(status, 0)
      assert.match(stderr, /this cluster is secured|meta.properties has version 2|newer release.*security.version/)
    }
    await startBrokers()
    assert.deepEqual(await readRecords(), records)
  })
})
