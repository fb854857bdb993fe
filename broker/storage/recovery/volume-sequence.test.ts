import assert from 'node:assert/strict'
import { MemoryDisk } from '../../../common/testing/memory-disk.ts'
import { VolumeSequence } from './volume-sequence.ts'

describe('VolumeSequence', () => {
  const open = (disk: MemoryDisk): Promise<VolumeSequence> => VolumeSequence.open(disk, '/data', 'one')

  it('rises only after the comparison, and when the logs have changed', async () => {
    const disk = new MemoryDisk({ folders: ['/data'] })
    const sequence = await open(disk)
    await sequence.advance(3)
    await sequence.compare(undefined, () => assert.fail('it is not older'))
    for (const logEnds of [0, 5, 5, 9, 9]) await sequence.advance(logEnds)
    assert.equal((await open(disk)).text, 'one/2')
  })

  for (const [published, isOlder, text] of [
    [undefined, false, 'one/7'],
    ['nonsense', false, 'one/7'],
    ['one/7', false, 'one/7'],
    ['one/8', true, 'one/9'],
    // Copies of this directory from before it was replaced must stay below all later numbers.
    ['two/20', false, 'one/21'],
  ] as const) {
    it(`at 7 is ${isOlder ? '' : 'not '}an older copy if the Lease has ${published}, and goes on at ${text}`, async () => {
      const disk = new MemoryDisk({ folders: ['/data'] })
      disk.poke('/data/ottla-volume-sequence', Buffer.from('7'))
      let wasTold = false
      await (await open(disk)).compare(published, () => Promise.resolve(void (wasTold = true)))
      assert.deepEqual([wasTold, (await open(disk)).text], [isOlder, text])
    })
  }
})
