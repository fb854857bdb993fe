/** Tiered storage for one Kafka broker, in a directory. Kafka ships no plugin for it but the one of its own tests. */
import { join } from 'node:path'
import { runProgramOk } from '../../common/testing/process.ts'
import { cachedDirectory } from '../../scripts/launchers/cache.ts'
import { kafkaVersion } from './install.ts'

/** Returns the broker's configs. Downloads the plugin on first use. */
export async function kafkaTieringConfig(directory: string): Promise<Record<string, string>> {
  const artifact = `org.apache.kafka:kafka-storage:${kafkaVersion()}:jar:test`
  const jars = await cachedDirectory('kafka-tiering', kafkaVersion(), (cwd) =>
    runProgramOk('mvn', ['-q', '-B', 'dependency:copy', `-Dartifact=${artifact}`, `-DoutputDirectory=${cwd}`], {
      cwd,
      timeoutMs: 600_000,
    }),
  )
  return {
    'remote.log.storage.system.enable': 'true',
    'remote.log.storage.manager.class.path': join(jars, '*'),
    'remote.log.storage.manager.class.name': 'org.apache.kafka.server.log.remote.storage.LocalTieredStorage',
    'rsm.config.dir': directory,
    'remote.log.metadata.manager.listener.name': 'PLAINTEXT',
    'rlmm.config.remote.log.metadata.topic.num.partitions': '1',
    'rlmm.config.remote.log.metadata.topic.replication.factor': '1',
    'rlmm.config.remote.log.metadata.topic.min.isr': '1',
    'log.initial.task.delay.ms': '0',
  }
}
