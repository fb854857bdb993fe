/** MirrorMaker 2, set up for speed: at least once, large batches, and only its source connector at work. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { LongProcess } from '../../../common/testing/process.ts'
import { classPathOf } from '../../../scripts/launchers/java.ts'
import { prefixed } from '../../ecosystem/connect.ts'
import { serverJvmFlags } from '../../kafka/tools.ts'
import type { Destination, Scenario } from './scenario.ts'

const MIB = 1024 * 1024

export async function startMirrorMaker(
  { folder, kafka, tools, cleanup }: Scenario,
  destination: Destination,
  topic: string,
): Promise<LongProcess> {
  const config = {
    clusters: 'kafka, ottla',
    'kafka->ottla.enabled': true,
    topics: topic,
    'tasks.max': 2,
    'replication.policy.class': 'org.apache.kafka.connect.mirror.IdentityReplicationPolicy',
    'replication.factor': 1,
    'heartbeats.topic.replication.factor': 1,
    'offset-syncs.topic.replication.factor': 1,
    // The default writes one more record to the source for every hundred.
    'offset.lag.max': 100_000,
    'sync.topic.acls.enabled': false,
    'sync.topic.configs.enabled': false,
    'emit.heartbeats.enabled': false,
    'emit.checkpoints.enabled': false,
    ...prefixed('kafka', {
      'bootstrap.servers': kafka.bootstrap,
      'consumer.max.poll.records': 5000,
      'consumer.receive.buffer.bytes': -1,
    }),
    ...prefixed('ottla', {
      'bootstrap.servers': destination.broker.bootstrap,
      'producer.batch.size': MIB / 4,
      'producer.max.request.size': 2 * MIB,
      'producer.send.buffer.bytes': -1,
      'producer.max.in.flight.requests.per.connection': 5,
      'plugin.discovery': 'service_load',
      // It is frozen while the source is filled.
      'session.timeout.ms': 120_000,
      'offset.storage.partitions': 1,
      'status.storage.partitions': 1,
      ...Object.fromEntries(['config', 'offset', 'status'].map((name) => [`${name}.storage.replication.factor`, 1])),
    }),
  }
  const file = join(folder, 'mm2.properties')
  writeFileSync(
    file,
    Object.entries(config)
      .map(([key, value]) => `${key}=${String(value)}\n`)
      .join(''),
  )
  const args = [
    ...['-Xms1G', '-Xmx1G', ...serverJvmFlags, `-Djava.io.tmpdir=${folder}`],
    ...[`-Dlog4j2.configurationFile=${tools.folders.log4jConfig}`, '-Dkafka.tools.loglevel=warn'],
    ...['-cp', (await classPathOf(['connect'])).join(':'), 'org.apache.kafka.connect.mirror.MirrorMaker'],
    ...[file, '--clusters', 'ottla'],
  ]
  return cleanup.adopt(new LongProcess('java', args), async (started) => {
    started.signal('SIGKILL')
    await started.exit
  })
}
