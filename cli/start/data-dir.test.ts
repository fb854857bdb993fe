import assert from 'node:assert/strict'
import { resolveDataDir } from './data-dir.ts'
import { Precedence, Settings } from './settings.ts'

describe("a container with a volume at Kafka's default log directory", () => {
  const volume = '/tmp/kraft-combined-logs'
  const exists = (path: string): boolean => [volume, '/var/lib/kafka/data'].includes(path)

  it('refuses to store records outside the volume by default', () => {
    const settings = new Settings()
    resolveDataDir(settings, true, exists)
    assert.match(settings.problems.join(), /kraft-combined-logs exists.*set KAFKA_LOG_DIRS/)
  })

  it('starts with KAFKA_LOG_DIRS', () => {
    const settings = new Settings()
    settings.configs.set('log.dirs', { value: volume, origin: 'KAFKA_LOG_DIRS', precedence: Precedence.environment })
    assert.deepEqual([resolveDataDir(settings, true, exists), settings.problems], [volume, []])
  })
})
