/** Helm parses `--set-json` like a values file, into floats, and `--set` into integers. */
import assert from 'node:assert/strict'
import { manifests, manifestsFor, templateArgs } from './render.ts'

describe('unquoted values', () => {
  it('keep every digit', async () => {
    const config = {
      'log.retention.ms': '604800000',
      'log.retention.bytes': '9223372036854775807',
      'log.cleaner.min.cleanable.ratio': '0.05',
      'log.roll.jitter.ms': '0',
      'auto.create.topics.enable': 'false',
    }
    const unquoted = Object.entries(config).map(([key, value]) => `"${key}":${value}`)
    const all = await manifestsFor([
      ...templateArgs([
        `cluster.config={${unquoted.join()}}`,
        'cluster.resources.requests.cpu=0.5',
        'image.tag=20260101',
      ]),
      ...['--set', 'cluster.config.log\\.roll\\.ms=9007199254740993'],
    ])
    assert.partialDeepStrictEqual(all.find(({ kind }) => kind === 'Cluster')?.spec, {
      config: { ...config, 'log.roll.ms': '9007199254740993' },
      resources: { requests: { cpu: 0.5 } },
    })
    assert.match(JSON.stringify(all), /ottla:20260101"/)
  })

  it('are refused where Helm has lost digits', async () => {
    await assert.rejects(manifests('cluster.config={"log.roll.ms":9007199254740993}'), /log\.roll\.ms: .*in quotes/)
    await assert.rejects(manifests('image.tag=1.10'), /want .*string/)
  })
})
