/** Parses `host:port,host:port`. */
interface HostPort {
  readonly host: string
  readonly port: number
}

export function parseBootstrap(bootstrap: string): [HostPort, ...HostPort[]] {
  const [first = '', ...rest] = bootstrap.split(',')
  return [parseHostPort(first), ...rest.map(parseHostPort)]
}

function parseHostPort(address: string): HostPort {
  const [, host, port] = /^\[?(.+?)\]?:(\d+)$/.exec(address) ?? []
  if (host === undefined) throw new Error(`expected host:port, found '${address}'`)
  return { host, port: Number(port) }
}
