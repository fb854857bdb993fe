/** IPv4 clients of a dual-stack socket come as IPv6 addresses; here they get their IPv4 address. Others stay as they are. */
export function withoutIpv4Mapping(address: string): string {
  return /^::ffff:(\d+\.\d+\.\d+\.\d+)$/i.exec(address)?.[1] ?? address
}

/** `[::1]`, as URLs and Kafka's listeners write an IPv6 address, becomes `::1`. Other hosts stay as they are. */
export function withoutBrackets(host: string): string {
  return /^\[(.*:.*)\]$/.exec(host)?.[1] ?? host
}
