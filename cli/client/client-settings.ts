/** Where a command connects, and as whom: flags override variables, which override the properties file. */
import { isValidEndpoint } from '../../crds/rules/mirror-hosts.ts'
import type { Arguments, Options } from '../shared/arguments.ts'
import type { ClientSettings } from './connection.ts'
import { readInputBytes } from './read-input.ts'

export const CLIENT_OPTIONS: Options = {
  '-b, --bootstrap-server HOST:PORT': 'one or more, with commas (default: $OTTLA_BOOTSTRAP_SERVER, or 127.0.0.1:9092)',
  '--command-config FILE': "Kafka's client properties for TLS and SASL (default: $OTTLA_COMMAND_CONFIG)",
  '--timeout SECONDS': 'how long to wait for a response, and to retry (default: 30)',
}

/** `prefix`: of the flags that name a second cluster. */
export async function clientSettings(
  args: Arguments,
  environment: NodeJS.ProcessEnv,
  prefix = '',
): Promise<ClientSettings> {
  args.checkForClient()
  const path = args.text(`${prefix}command-config`) ?? environment['OTTLA_COMMAND_CONFIG']
  const file = path
    ? await (await import('./client-properties.ts')).parseClientProperties(await readInputBytes(path), path)
    : undefined
  const addresses = [args.text(`${prefix}bootstrap-server`), environment['OTTLA_BOOTSTRAP_SERVER'], file?.servers].find(
    Boolean,
  )
  const servers = (addresses ?? '127.0.0.1:9092').split(',').map((address) => {
    const [, ipv6, name = '', port] = /^(?:[A-Z_]+:\/\/)?(?:\[(.+)\]|([^:]+)):(\d+)$/.exec(address.trim()) ?? []
    const endpoint = { host: ipv6 ?? name, port: Number(port) }
    if (!isValidEndpoint(endpoint)) throw args.error('each bootstrap server must be HOST:PORT, such as 127.0.0.1:9092')
    return endpoint
  })
  const timeoutMs = 1000 * (args.integer('timeout', 1, 86_400) ?? 30)
  const settings = { servers, security: file?.security ?? {}, clientId: file?.clientId ?? 'ottla', timeoutMs }
  return file?.alternatives.length
    ? await (await import('./accepted-key.ts')).withAcceptedKey(settings, file.alternatives)
    : settings
}
