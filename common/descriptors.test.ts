import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'

describe('a disk with few descriptors', () => {
  it('queues a burst of opens, and waits while something else holds every descriptor', () => {
    const script = `
      import { NodeDisk } from ${JSON.stringify(import.meta.resolve('./disk-node.ts'))}
      import fs from 'node:fs'
      const disk = new NodeDisk()
      let open = 0, most = 0
      const use = async () => {
        const file = await disk.open('/dev/null', 'read')
        most = Math.max(most, ++open)
        await file.size()
        open--
        await file.close()
      }
      await Promise.all(Array.from({ length: 500 }, use))
      const held = []
      try { for (;;) held.push(fs.openSync('/dev/null')) } catch ({ code }) { held.code = code }
      setTimeout(() => held.forEach((fd) => fs.closeSync(fd)), 50)
      await Promise.all([use(), disk.list('.'), disk.readFile('/dev/null'), disk.syncFolder('.')])
      console.log(JSON.stringify([most <= 150, held.code]))`
    const command = 'ulimit -n 200 && exec "$0" --input-type=module -e "$1"'
    const output = execFileSync('sh', ['-c', command, process.execPath, script], { encoding: 'utf8' })
    assert.deepEqual(JSON.parse(output), [true, 'EMFILE'])
  })
})
