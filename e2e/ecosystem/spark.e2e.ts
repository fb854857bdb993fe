import { join } from 'node:path'
import { drill } from './drill.ts'
import { compiledProgram } from './java.ts'
import { readFileSink, SPARK_ENV, SPARK_FLAGS } from './jobs.ts'
import { World } from './world.ts'

describe('Spark Structured Streaming', () => {
  it('writes committed records to files exactly once, and to a topic at least once', async () => {
    const program = await compiledProgram('SparkJob', 'spark')
    await World.run('spark', async (world) => {
      const { client, cluster } = world
      for (const topic of ['events', 'copies']) await client.createTopic(topic)
      await drill(world, {
        worker: world.startWorker(() => [...SPARK_FLAGS, ...program, cluster.bootstrap], SPARK_ENV),
        write: (ids) => client.write(ids.map((id) => ({ topic: 'events', key: String(id), value: `event-${id}` }))),
        expected: (id) => [`file event-${id}`, `topic event-${id}`],
        output: async () => [
          ...readFileSink(join(world.directory, 'files')).map((value) => `file ${value}`),
          ...new Set((await client.follow('copies')).map((value) => `topic ${value}`)),
        ],
      })
    })
  })
})
