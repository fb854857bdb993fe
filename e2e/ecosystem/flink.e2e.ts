import assert from 'node:assert/strict'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { drill, freezeInTransaction } from './drill.ts'
import { compiledProgram } from './java.ts'
import { latestCheckpoint, SINK_TOPICS } from './jobs.ts'
import { World } from './world.ts'

const WORDS = 5

/** After this, the restored job must commit transactions that the killed one began. */
async function holdBetweenCheckpointAndCommit(world: World): Promise<void> {
  writeFileSync(join(world.directory, 'hold'), '')
  await world.until('a checkpoint with uncommitted transactions', () =>
    existsSync(join(world.directory, `held-${latestCheckpoint(world.directory)?.id ?? 0}`)),
  )
  for (const topic of SINK_TOPICS) assert.ok(await world.client.hasOpenTransaction(topic), `${topic} was committed`)
}

describe('Flink', () => {
  it('writes exactly once when restored from checkpoints', async () => {
    const program = await compiledProgram('FlinkJob', 'flink')
    await World.run('flink', async (world) => {
      const { client, cluster } = world
      for (const topic of ['words', ...SINK_TOPICS]) await client.createTopic(topic)
      const worker = world.startWorker(() => {
        const checkpoint = latestCheckpoint(world.directory)
        return [...program, cluster.bootstrap, ...(checkpoint === undefined ? [] : [checkpoint.path])]
      })
      const outputOf = async (topic: string): Promise<string[]> =>
        (await client.follow(topic)).map((value) => `${topic} ${value}`)
      await drill(world, {
        worker,
        write: (ids) =>
          client.write(ids.map((id) => ({ topic: 'words', key: String(id), value: `word-${id % WORDS}` }))),
        expected: (id) => SINK_TOPICS.map((topic) => `${topic} word-${id % WORDS} ${Math.floor(id / WORDS) + 1}`),
        output: async () => (await Promise.all(SINK_TOPICS.map(outputOf))).flat(),
        killMoments: [() => holdBetweenCheckpointAndCommit(world), () => freezeInTransaction(world, worker, 'POOLING')],
      })
    })
  })
})
