import assert from 'node:assert/strict'
import { createPrivateKey } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { certify, commonName, siblingCas } from '../../../../common/testing/der-certificate.ts'
import type { Environment } from '../../kafka-environment.ts'
import type { StartListener } from '../../listeners.ts'
import type { StartOptions } from '../../start-options.ts'
import { parseStartOptions } from '../../testing/parse-start-options.ts'

const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
const SCRAM = 'org.apache.kafka.common.security.scram.ScramLoginModule required'
const SASL = { KAFKA_LISTENERS: 'SASL_PLAINTEXT://k:1', KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN' }
const JAAS = 'KAFKA_LISTENER_NAME_SASL_PLAINTEXT_PLAIN_SASL_JAAS_CONFIG'

describe("Kafka's security configs", () => {
  const [ca] = siblingCas()
  const server = certify(commonName('server'), ca)
  const TLS = {
    KAFKA_LISTENERS: 'SSL://k:1',
    KAFKA_SSL_KEYSTORE_KEY: server.key,
    KAFKA_SSL_KEYSTORE_CERTIFICATE_CHAIN: server.cert,
  }
  let directory: string
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'ottla-kafka-security-'))
  })
  afterEach(() => rmSync(directory, { recursive: true }))

  function write(name: string, content: string | Buffer): string {
    writeFileSync(join(directory, name), content)
    return join(directory, name)
  }
  const optionsOf = async (environment: Environment, ...args: string[]): Promise<StartOptions> =>
    await parseStartOptions(['--container', ...args], environment)
  const listenersOf = async (environment: Environment): Promise<readonly StartListener[]> =>
    (await optionsOf(environment)).security?.kafka?.listeners ?? assert.fail('not secured')
  const usersOf = (listener: StartListener | undefined): object => Object.fromEntries(listener?.kafka?.passwords ?? [])

  it("takes a listener's users from its config, its section or KafkaServer", async () => {
    const file = `KafkaServer { ${PLAIN} username="x" password="y" user_c="3" user_d=""; };\r\nb.KafkaServer { ${PLAIN} user_b="2"; };`
    const listeners = await listenersOf({
      ...SASL,
      KAFKA_LISTENERS: 'A_A://k:1,B://k:2,REPLICATION://k:3',
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'A_A:SASL_PLAINTEXT,B:SASL_PLAINTEXT,REPLICATION:SASL_PLAINTEXT',
      KAFKA_LISTENER_NAME_A__A_PLAIN_SASL_JAAS_CONFIG: `${PLAIN} \\\n  user_a=\\"1\\";\n`,
      KAFKA_OPTS: `-Xmx1g -Djava.security.auth.login.config=${write('jaas.conf', Buffer.from(`\uFEFF${file}`, 'utf16le'))}`,
    })
    assert.deepEqual(listeners.map(usersOf), [{ a: '1' }, { b: '2' }, { c: '3' }])
    assert.equal(listeners[2]?.name, 'REPLICATION_listener')
  })

  it('takes a password from a config provider, and never its placeholder', async () => {
    const environment = {
      ...SASL,
      KAFKA_CONFIG_PROVIDERS: 'env',
      KAFKA_CONFIG_PROVIDERS_ENV_CLASS: 'org.apache.kafka.common.config.provider.EnvVarConfigProvider',
      [JAAS]: `${PLAIN} user_a="\${env:A}";`,
    }
    assert.deepEqual((await listenersOf({ ...environment, A: 'b\\\\c' })).map(usersOf), [{ a: 'b\\c' }])
    await assert.rejects(listenersOf(environment), /cannot expand \$\{env:A\}/)
  })

  it('creates the SCRAM user of the inter-broker listener, and of no other', async () => {
    const environment = {
      KAFKA_LISTENERS: 'PLAINTEXT://k:1,SASL_PLAINTEXT://k:2',
      KAFKA_SASL_ENABLED_MECHANISMS: 'SCRAM-SHA-512,GSSAPI',
      KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: 'SCRAM-SHA-512',
      KAFKA_LISTENER_NAME_SASL_PLAINTEXT_SCRAM___SHA___512_SASL_JAAS_CONFIG: `${SCRAM} username="admin" password="hunter2";`,
    }
    const { security, warning = '', config } = await optionsOf(environment)
    assert.deepEqual([security?.users, config], [[], {}])
    assert.ok(warning.includes('GSSAPI on SASL_PLAINTEXT') && !warning.includes('hunter2'))
    const own = await optionsOf({ ...environment, KAFKA_SECURITY_INTER_BROKER_PROTOCOL: 'SASL_PLAINTEXT' })
    assert.deepEqual(own.security?.users, [{ name: 'admin', password: 'hunter2' }])
  })

  it("applies ssl.client.auth to SASL_SSL only with the listener's prefix", async () => {
    const listeners = await listenersOf({
      ...TLS,
      KAFKA_LISTENERS: 'SSL://k:1,SASL_SSL://k:2,BOTH://k:3,OPEN://k:4',
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'BOTH:SASL_SSL,OPEN:SSL',
      KAFKA_SASL_ENABLED_MECHANISMS: 'SCRAM-SHA-256',
      KAFKA_SSL_CLIENT_AUTH: 'Required',
      KAFKA_LISTENER_NAME_BOTH_SSL_CLIENT_AUTH: 'required',
      KAFKA_LISTENER_NAME_OPEN_SSL_CLIENT_AUTH: 'none',
      KAFKA_SSL_TRUSTSTORE_CERTIFICATES: ca.cert,
    })
    assert.deepEqual(
      listeners.map(({ authentication }) => authentication),
      [['MTLS'], ['SCRAM-SHA-256'], ['SCRAM-SHA-256', 'MTLS'], undefined],
    )
  })

  it('reads PEM on one line or encrypted, and follows a changed file', async () => {
    const key = createPrivateKey(server.key).export({
      type: 'pkcs8',
      format: 'pem',
      cipher: 'aes-128-cbc',
      passphrase: 'hunter2',
    })
    write('password', 'hunter2\n')
    const secrets = `../../..${directory}`
    for (const environment of [
      {
        ...TLS,
        KAFKA_SSL_KEYSTORE_KEY: server.key.replaceAll('\n', ' '),
        KAFKA_SSL_KEYSTORE_CERTIFICATE_CHAIN: server.cert.replaceAll('\n', '\\n'),
      },
      {
        KAFKA_LISTENERS: TLS.KAFKA_LISTENERS,
        KAFKA_SSL_KEYSTORE_FILENAME: `${secrets}/a.pem`,
        KAFKA_SSL_KEY_CREDENTIALS: `${secrets}/password`,
      },
    ]) {
      write('a.pem', key + server.cert)
      const { sources } = (await listenersOf(environment))[0]?.kafka ?? {}
      assert.deepEqual([await sources?.key?.(), await sources?.cert?.()], [server.key, server.cert])
      if (!('KAFKA_SSL_KEYSTORE_FILENAME' in environment)) continue
      write('a.pem', ca.key + ca.cert)
      assert.equal(await sources?.key?.(), ca.key)
    }
  })

  it("derives what Bitnami's scripts do, but no default user", async () => {
    mkdirSync(join(directory, 'certs'))
    write('certs/kafka.keystore.pem', server.cert)
    write('certs/kafka.keystore.key', server.key)
    write('certs/kafka.truststore.pem', ca.cert)
    const environment = {
      KAFKA_CFG_LISTENERS: 'SASL_SSL://k:1,SSL://k:2',
      KAFKA_TLS_TYPE: 'PEM',
      KAFKA_MOUNTED_CONF_DIR: directory,
    }
    const { security, warning } = await optionsOf({
      ...environment,
      KAFKA_CLIENT_USERS: 'a;b',
      KAFKA_CLIENT_PASSWORDS_FILE: write('p', '1,2\n'),
    })
    const [sasl, ssl] = security?.kafka?.listeners ?? []
    assert.deepEqual(
      [sasl?.authentication, ssl?.authentication],
      [['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'], ['MTLS']],
    )
    assert.deepEqual([usersOf(sasl), security?.users.length, warning], [{ a: '1', b: '2' }, 2, undefined])
    assert.deepEqual(usersOf((await listenersOf(environment))[0]), {})
  })

  it("gives a lone password to Bitnami's default user, and warns that it has no default password", async () => {
    const environment = {
      KAFKA_CFG_LISTENERS: 'A://k:1,B://k:2',
      KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: 'A:SASL_PLAINTEXT,B:SASL_PLAINTEXT',
    }
    const { security, warning } = await optionsOf({ ...environment, KAFKA_CLIENT_PASSWORDS: 'hunter2' })
    assert.deepEqual(
      [usersOf(security?.kafka?.listeners[0]), security?.users, warning],
      [{ user: 'hunter2' }, [{ name: 'user', password: 'hunter2' }], undefined],
    )
    assert.match((await optionsOf(environment)).warning ?? '', /: Bitnami's default user \(.*KAFKA_CLIENT_PASSWORDS\)$/)
  })

  it("does without a missing JAAS file only if Bitnami's variables have users", async () => {
    const environment = {
      KAFKA_CFG_LISTENERS: 'SASL_PLAINTEXT://k:1',
      KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL: 'SCRAM-SHA-256',
      KAFKA_OPTS: `-Djava.security.auth.login.config=${directory}/jaas.conf`,
    }
    const client = { KAFKA_CLIENT_USERS: 'a', KAFKA_CLIENT_PASSWORDS: '1' }
    for (const users of [client, { KAFKA_INTER_BROKER_USER: 'a', KAFKA_INTER_BROKER_PASSWORD: '1' }]) {
      const { security, warning = '' } = await optionsOf({ ...environment, ...users })
      assert.deepEqual(usersOf(security?.kafka?.listeners[0]), { a: '1' })
      assert.deepEqual(security?.users, [{ name: 'a', password: '1' }])
      assert.match(warning, /[:;] the JAAS file of KAFKA_OPTS \(\S+ does not exist/)
    }
    await assert.rejects(optionsOf(environment), /cannot read .*ENOENT/)
    mkdirSync(join(directory, 'jaas.conf'))
    await assert.rejects(optionsOf({ ...environment, ...client }), /cannot read/)
  })

  it('secures nothing for configs that no listener uses', async () => {
    const { security, warning = '' } = await optionsOf({
      KAFKA_SSL_KEYSTORE_PASSWORD: 'hunter2',
      KAFKA_SUPER_USERS: 'User:a',
      [JAAS]: 'x',
    })
    assert.equal(security, undefined)
    assert.match(
      warning,
      /super\.users \(authorizer\.class\.name is not set.*ssl\.keystore\.password, listener\.name.* \(no listener uses it\)/,
    )
  })

  it('refuses a misspelt protection of a secured broker, but not a leftover', async () => {
    for (const [name, meant, value = 'required'] of [
      ['ssl.client.authentication', 'ssl.client.auth'],
      ['listener.name.sll.ssl.client.auth', 'listener.name.ssl.ssl.client.auth'],
      ['listeners.name.ssl.ssl.client.auth', 'listener.name.ssl.ssl.client.auth'],
      ['listener.name.ssl.client.auth', 'listener.name.ssl.ssl.client.auth'],
      ['ssl.principal.mapping.rule', 'ssl.principal.mapping.rules', 'DEFAULT'],
      ['ssl.enabled.protocol', 'ssl.enabled.protocols', 'TLSv1.3'],
      ['authorizer.class', 'authorizer.class.name', 'kafka.security.authorizer.AclAuthorizer'],
    ]) {
      const message = `--set: ${name} is unknown (did you mean ${meant}?)`
      await assert.rejects(optionsOf(TLS, '--set', `${name}=${value}`), { message })
    }
    const { warning = '' } = await optionsOf({
      ...TLS,
      KAFKA_LISTENER_NAME_CONTROLLER_SSL_CLIENT_AUTH: 'required',
      KAFKA_SSL_CLIENT_AUTHENTICATION: 'NONE',
      KAFKA_SSL_ENABLED: 'true',
    })
    assert.match(warning, /controller\.ssl\.client\.auth, ssl\.client\.authentication, ssl\.enabled \(no listener/)
  })

  it("requires certificates if the listener's own ssl.client.auth is blank", async () => {
    const [listener] = await listenersOf({
      ...TLS,
      KAFKA_SSL_CLIENT_AUTH: 'required',
      KAFKA_LISTENER_NAME_SSL_SSL_CLIENT_AUTH: '',
      KAFKA_SSL_TRUSTSTORE_CERTIFICATES: ca.cert,
    })
    assert.deepEqual(listener?.authentication, ['MTLS'])
  })

  it('quotes no password that is in the wrong place', async () => {
    const yaml = (name: string, value: string): string => write(name, `config:\n  ssl.key.password: ${value}\n`)
    const cases: [Environment, string[], RegExp][] = [
      [{ ...TLS, KAFKA_SSL_KEY_CREDENTIALS: 'hunter2' }, [], /KAFKA_SSL_KEY_CREDENTIALS.* must name a file in/],
      [{}, ['--set', 'ssl.key.password:hunter2'], /takes KEY=VALUE, but 'ssl.key.password' is not/],
      [{}, [yaml('alias.yaml', '*hunter2')], /can't be read: .*in quotes/],
      [{}, [yaml('block.yaml', '|hunter2')], /can't be read: .* line 2/],
    ]
    for (const [environment, args, message] of cases)
      await assert.rejects(optionsOf(environment, ...args), (error: Error) => {
        assert.match(error.message, message)
        return !error.message.includes('hunter2')
      })
  })

  it('refuses what would admit more than Kafka does, and quotes no password', async () => {
    const users = { ...SASL, [JAAS]: `${PLAIN} user_a="hunter2";` }
    const jaasFile = (name: string, text: string): Environment => ({
      ...SASL,
      KAFKA_OPTS: `-Djava.security.auth.login.config=${join(directory, name)}`,
      ...(text && { X: write(name, text) }),
    })
    const mutual = { ...TLS, KAFKA_SSL_CLIENT_AUTH: 'required' }
    const cases: [Environment, RegExp][] = [
      [SASL, /has no users/],
      [{ ...SASL, [JAAS]: 'my.LdapModule required user_a="hunter2";' }, /has no users/],
      [{ ...SASL, [JAAS]: `${PLAIN} user_a="hunter2"` }, /JAAS_CONFIG: .* is not valid JAAS: line 1/],
      [jaasFile('missing', ''), /cannot read .*missing/],
      [
        jaasFile('placeholder', `KafkaServer { ${PLAIN} user_a="\${hunter2}"; };`),
        /placeholder, which is not expanded/,
      ],
      [{ ...users, KAFKA_SASL_ENABLED_MECHANISMS: 'OAUTHBEARER' }, /no mechanism/],
      [{ ...users, KAFKA_LISTENER_NAME_SASL_PLAINTEXT_PLAIN_SASL_SERVER_CALLBACK_HANDLER_CLASS: 'A' }, /Java plugins/],
      [{ ...users, KAFKA_LISTENER_NAME_SASL_PLAINTEXT_MAX_CONNECTIONS: '1' }, /would not be enforced/],
      [{ ...users, KAFKA_LISTENER_NAME_SASL_PLAINTEXT_PRINCIPAL_BUILDER_CLASS: 'A' }, /would not be enforced/],
      [{ ...users, KAFKA_PRINCIPAL_BUILDER_CLASS: 'A' }, /Java plugins/],
      [{ ...users, KAFKA_CLIENT_USERS: 'a,b', KAFKA_CLIENT_PASSWORDS: 'hunter2' }, /one password for each/],
      [{ KAFKA_AUTHORIZER_CLASS_NAME: 'my.Authorizer' }, /must be .*StandardAuthorizer/],
      [{ KAFKA_SECURITY_INTER_BROKER_PROTOCOL: 'SSL' }, /no listener has/],
      [{ ...TLS, KAFKA_SSL_CIPHER_SUITES: 'TLS_AES_256_GCM_SHA384' }, /would not be enforced/],
      [{ ...TLS, KAFKA_SSL_ENABLED_PROTOCOLS: 'TLSv1.1' }, /must include TLSv1\.2/],
      [{ ...TLS, KAFKA_SSL_CLIENT_AUTH: 'true' }, /must be none, requested or required/],
      [{ ...TLS, KAFKA_SSL_CLIENT_AUHT: 'required' }, /did you mean ssl\.client\.auth/],
      [{ ...TLS, KAFKA_SSL_KEYSTORE_KEY: ca.key.replace(/[a-z]/g, 'hunter2') }, /private key is unreadable/],
      [{ ...TLS, KAFKA_SSL_KEYSTORE_KEY: certify(commonName('other')).key }, /no certificate for its private key/],
      [mutual, /requires ssl\.truststore\.location/],
      [{ ...mutual, KAFKA_SSL_TRUSTSTORE_LOCATION: write('empty', '') }, /expected JKS, PKCS #12 or PEM/],
      [
        { ...mutual, KAFKA_SSL_TRUSTSTORE_CERTIFICATES: ca.cert, KAFKA_SSL_PRINCIPAL_MAPPING_RULES: 'RULE:a' },
        /is invalid/,
      ],
    ]
    for (const [environment, message] of cases)
      await assert.rejects(optionsOf(environment), (error: Error) => {
        assert.match(error.message, message)
        return !error.message.includes('hunter2')
      })
    await assert.rejects(optionsOf(users, write('a.yaml', 'security: {}')), /cannot be combined/)
    await assert.rejects(
      optionsOf({ KAFKA_SUPER_USERS: 'User:a' }, write('a.yaml', 'security: {}')),
      /super\.users is not supported/,
    )
  })
})
