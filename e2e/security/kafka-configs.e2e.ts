/** Three brokers secured by an image's variables, with stores from keytool and OpenSSL, and Java and kcat as clients. */
import assert from 'node:assert/strict'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../../common/testing/net.ts'
import { LongProcess, runProgram, runProgramOk } from '../../common/testing/process.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { KafkaTools } from '../kafka/tools.ts'
import { makeRunFolder, rootFolder } from '../lib/paths.ts'

const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
const SCRAM = 'org.apache.kafka.common.security.scram.ScramLoginModule required'
const START = [
  join(rootFolder, 'cli', 'main.ts'),
  'start',
  '--container',
  '--brokers',
  '3',
  '--host',
  '127.0.0.1',
  '--http-port',
  '0',
  '--data-dir',
  'data',
]
/** Each listener's protocol, key store and SASL mechanism. */
const LISTENERS = {
  INNER: ['SASL_PLAINTEXT', '', 'SCRAM-SHA-512'],
  CLEAR: ['SASL_PLAINTEXT', '', 'PLAIN'],
  PEM: ['SASL_SSL', 'server.pem', 'PLAIN'],
  LEGACY: ['SASL_SSL', 'legacy.p12', 'SCRAM-SHA-512'],
  JKS: ['SSL', 'server.jks', ''],
  P12: ['SSL', 'server.p12', ''],
} as const
const NAMES = Object.keys(LISTENERS) as (keyof typeof LISTENERS)[]
const STORES = `
  issue() {
    openssl req -x509 -newkey $3 -nodes -keyout $1.key -out $1.crt -subj /O=Acme/CN=$1 -CA $2.crt -CAkey $2.key -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:$4
  }
  openssl req -x509 -newkey rsa:2048 -nodes -keyout ca.key -out ca.crt -subj /CN=ca
  issue middle ca rsa:2048 true
  issue server middle rsa:2048 false
  issue app ca "ec -pkeyopt ec_paramgen_curve:P-256" false
  cat server.key server.crt middle.crt > server.pem
  cat app.key app.crt > app.pem
  openssl pkcs12 -export -in server.pem -name s -out openssl.p12 -passout pass:store-horse
  openssl pkcs12 -export -in app.pem -keypbe PBE-SHA1-3DES -certpbe PBE-SHA1-3DES -macalg sha1 -out legacy.p12 -passout pass:store-horse
  copy="keytool -importkeystore -srckeystore openssl.p12 -srcstorepass store-horse -deststorepass store-horse -srcalias s"
  $copy -destkeystore server.jks -deststoretype JKS -destkeypass key-horse
  $copy -destkeystore server.p12 -deststoretype PKCS12
  for type in JKS PKCS12; do
    keytool -importkeystore -srckeystore legacy.p12 -srcstorepass store-horse -srcalias 1 -destalias b -destkeystore two.$type -deststoretype $type -deststorepass store-horse
    keytool -genkeypair -alias a -keyalg EC -dname CN=untrusted -keystore two.$type -storepass store-horse -keypass store-horse
  done
  trust="keytool -importcert -noprompt -file ca.crt -storepass trust-horse"
  $trust -keystore trust.jks -storetype JKS
  $trust -keystore trust.p12 -storetype PKCS12`

describe("Kafka's security configs with real clients", () => {
  let cwd: string
  let firstPort: number
  let env: Record<string, string>
  let ottla: LongProcess
  const log: string[] = []
  const addressOf = (name: (typeof NAMES)[number]): string => `127.0.0.1:${firstPort + 3 * NAMES.indexOf(name)}`

  async function startBrokers(): Promise<void> {
    const from = log.length
    const onLine = (line: string): number => log.push(line)
    ottla = new LongProcess(process.execPath, START, { cwd, env, onLine, onErrorLine: onLine })
    await waitFor('the brokers', 60_000, () => {
      assert.equal(ottla.exited, undefined, ottla.recentErrors())
      return log.slice(from).find((line) => line.includes('is ready'))
    })
  }

  function writeClientConfigs(name: (typeof NAMES)[number]): void {
    const [protocol, , mechanism] = LISTENERS[name]
    const common = [`bootstrap.servers=${addressOf(name)}`, `security.protocol=${protocol}`]
    const java = [...common, 'ssl.truststore.location=trust.jks']
    const kcat = [...common, 'ssl.ca.location=ca.crt']
    if (mechanism === '') {
      java.push('ssl.keystore.type=PEM', 'ssl.keystore.location=app.pem')
      kcat.push('ssl.certificate.location=app.crt', 'ssl.key.location=app.key')
    } else {
      java.push(
        `sasl.mechanism=${mechanism}`,
        `sasl.jaas.config=${mechanism === 'PLAIN' ? PLAIN : SCRAM} username="app" password="app-horse";`,
      )
      kcat.push(`sasl.mechanism=${mechanism}`, 'sasl.username=app', 'sasl.password=app-horse')
    }
    writeFileSync(join(cwd, `${name}.java`), java.join('\n'))
    writeFileSync(join(cwd, `${name}.kcat`), `${kcat.join('\n')}\n`)
  }

  before(async () => {
    cwd = makeRunFolder('kafka-configs')
    firstPort = await freePort(3 * NAMES.length)
    await runProgramOk('sh', ['-ec', STORES], { cwd })
    writeFileSync(
      join(cwd, 'jaas.conf'),
      `KafkaServer {\n  ${PLAIN} user_app="app-horse";\n  ${SCRAM} username="app" password="app-horse";\n};\n`,
    )
    env = {
      KAFKA_ADVERTISED_LISTENERS: NAMES.map((name) => `${name}://${addressOf(name)}`).join(),
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: NAMES.map((name) => `${name}:${LISTENERS[name][0]}`).join(),
      ...Object.fromEntries(
        NAMES.map((name) => [`KAFKA_LISTENER_NAME_${name}_SSL_KEYSTORE_LOCATION`, LISTENERS[name][1]]),
      ),
      KAFKA_INTER_BROKER_LISTENER_NAME: 'INNER',
      KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: 'SCRAM-SHA-512',
      KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN,SCRAM-SHA-512',
      KAFKA_OPTS: '-Djava.security.auth.login.config=jaas.conf',
      KAFKA_LISTENER_NAME_CLEAR_PLAIN_SASL_JAAS_CONFIG: `${PLAIN} user_app="app-horse" user_guest="guest-horse";`,
      KAFKA_SSL_KEYSTORE_PASSWORD: 'store-horse',
      KAFKA_LISTENER_NAME_JKS_SSL_KEY_PASSWORD: 'key-horse',
      KAFKA_SSL_CLIENT_AUTH: 'required',
      KAFKA_SSL_TRUSTSTORE_LOCATION: 'trust.jks',
      KAFKA_LISTENER_NAME_P12_SSL_TRUSTSTORE_LOCATION: 'trust.p12',
      KAFKA_SSL_TRUSTSTORE_PASSWORD: 'trust-horse',
      KAFKA_SSL_PRINCIPAL_MAPPING_RULES: 'RULE:^CN=([^,]*),O=Acme$/$1/',
      KAFKA_AUTHORIZER_CLASS_NAME: 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      KAFKA_SUPER_USERS: 'User:app',
      KAFKA_CREATE_TOPICS: 'orders:3:3',
    }
    NAMES.forEach(writeClientConfigs)
    await startBrokers()
  })

  after(async () => {
    await ottla.stop()
    rmSync(cwd, { recursive: true })
  })

  it('admit a command whose key store also has a key of another CA', async () => {
    for (const store of ['two.JKS', 'two.PKCS12']) {
      const input = `security.protocol=SSL\nssl.truststore.location=trust.jks\nssl.keystore.location=${store}\nssl.keystore.password=store-horse`
      const words = [
        join(rootFolder, 'cli', 'main.ts'),
        'topic',
        'list',
        '-b',
        addressOf('JKS'),
        '--command-config',
        '-',
      ]
      const { status, stderr } = await runProgram(process.execPath, words, { cwd, input })
      assert.equal(status, 0, stderr)
    }
  })

  it('takes records from Java on every listener', async () => {
    const { folders } = await KafkaTools.open()
    const jvm = [
      '-XX:TieredStopAtLevel=1',
      '-cp',
      join(folders.jars, '*'),
      `-Dlog4j2.configurationFile=${folders.log4jConfig}`,
    ]
    const files = NAMES.map((name) => `${name}.java`)
    const { stdout } = await runProgramOk('java', [...jvm, join(import.meta.dirname, 'Logins.java'), '3', ...files], {
      cwd,
    })
    assert.deepEqual(stdout.trim().split('\n').sort(), files.map((file) => `${file}=ok`).sort())
  })

  it('serves them to kcat on every listener after a restart', async () => {
    assert.equal((await ottla.stop()).code, 0)
    await startBrokers()
    for (const name of NAMES) {
      const { stdout } = await runProgramOk('kcat', ['-F', `${name}.kcat`, '-C', '-e', '-t', 'orders'], { cwd })
      assert.equal(new Set(stdout.trim().split('\n')).size, 3 * NAMES.length, name)
    }
  })

  it('refuses a wrong password and a user without ACLs', async () => {
    const asGuest = (password: string) =>
      runProgram(
        'kcat',
        [
          '-F',
          'CLEAR.kcat',
          '-X',
          'sasl.username=guest',
          '-X',
          `sasl.password=${password}`,
          '-L',
          '-m',
          '3',
          '-t',
          'orders',
        ],
        { cwd },
      )
    assert.match((await asGuest('wrong-horse')).stderr, /invalid credentials/)
    assert.match((await asGuest('guest-horse')).stdout, /Topic authorization failed/)
  })

  it("reports a store's wrong password, and no password anywhere", async () => {
    for (const [variable, store] of [
      ['KAFKA_SSL_KEYSTORE_PASSWORD', /cannot use server\.jks[^]*cannot use server\.p12/],
      ['KAFKA_LISTENER_NAME_JKS_SSL_KEY_PASSWORD', /ssl\.key\.password is wrong/],
      ['KAFKA_SSL_TRUSTSTORE_PASSWORD', /cannot use trust\.jks[^]*cannot use trust\.p12/],
    ] as const) {
      const { status, stderr } = await runProgram(process.execPath, START, {
        cwd,
        env: { ...env, [variable]: 'wrong-horse' },
      })
      assert.equal(status, 2)
      assert.match(stderr, store)
      log.push(stderr)
    }
    assert.deepEqual(
      log.filter((line) => /horse|PRIVATE KEY|"level":"error"/.test(line)),
      [],
    )
  })
})
