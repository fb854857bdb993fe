import { describeClusterApi } from '../../broker/protocol/messages/60-describe-cluster.ts'
import type { Health } from '../../broker/web/health/health.ts'
import { authority } from '../../crds/rules/authority.ts'
import { clientCommand, type Invocation } from '../client/actions.ts'
import { checked } from '../client/client.ts'
import { line, table } from '../client/output.ts'
import type { Result } from '../shared/command.ts'
import { CommandFailure } from '../shared/errors.ts'
import { bytesText } from '../shared/text-table.ts'
import { protocolHealth } from './protocol-health.ts'

/** 1 and 2 mean that the command itself failed. */
const EXIT_CODES = { healthy: 0, warning: 3, critical: 4 }
/** The broker asks its peers first. */
const HEALTH_WAIT_MS = 5000

export const clusterCommand = clientCommand({
  status: {
    summary:
      'Shows the brokers and all problems. Exits with 0 if healthy, 3 for a warning, and 4 for a critical problem.',
    run: clusterStatus,
  },
})

async function clusterStatus({ client }: Invocation): Promise<Result> {
  const cluster = checked(
    await client.send('any', [describeClusterApi, 0, 1], { includeHealth: true }, HEALTH_WAIT_MS),
    'the cluster',
  )
  const isReported = cluster.health.length > 0
  const health = isReported ? parseHealth(cluster.health) : await protocolHealth(client)
  const { status, problems } = health
  const brokers = health.brokers.map(({ brokerId, isDown, volumes = [] }) => {
    const listed = cluster.brokers.find((each) => each.brokerId === brokerId)
    const known = volumes.filter(({ totalBytes }) => totalBytes > 0)
    const sum = (field: 'freeBytes' | 'totalBytes'): number | null =>
      known.length === 0 ? null : known.reduce((total, each) => total + each[field], 0)
    return {
      brokerId,
      isDown,
      address: listed ? authority(listed) : null,
      rack: listed?.rack ?? null,
      freeBytes: sum('freeBytes'),
      totalBytes: sum('totalBytes'),
    }
  })
  const lines = [
    `Cluster ${cluster.clusterId}: ${status}`,
    ...problems.map(
      ({ severity, code, message, detail }) => `  ${severity} ${code}: ${message}${detail ? ` ${detail}` : ''}`,
    ),
    ...(isReported
      ? []
      : [
          'Only brokers, disks and the topics that you may describe were checked: this cluster does not report its own health.',
        ]),
    '',
  ]
  const rows = brokers.map((each) => [
    each.brokerId,
    each.isDown ? 'down' : 'up',
    each.address,
    each.rack,
    each.freeBytes && bytesText(each.freeBytes),
  ])
  return {
    json: { clusterId: cluster.clusterId, status, checkedBy: isReported ? 'cluster' : 'client', problems, brokers },
    text: lines.map(line).join('') + table('BROKER STATE ADDRESS RACK FREE', rows),
    exitCode: EXIT_CODES[status],
  }
}

function parseHealth(bytes: Buffer): Health {
  try {
    const health = JSON.parse(bytes.toString()) as Health
    if (Object.hasOwn(EXIT_CODES, health.status) && [health.problems, health.brokers].every(Array.isArray))
      return health
    throw new TypeError('unknown shape')
  } catch (error) {
    throw new CommandFailure("cannot read the cluster's health report: use the ottla of the brokers' version", {
      cause: error,
    })
  }
}
