/**
 * Preloaded into a broker: each sync of an open file or a directory takes 2 ms longer, and appends one byte to the file
 * `OTTLA_BENCH_SYNCS`.
 */
import { openSync, writeSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

import { NodeDisk } from '../../common/disk-node.ts'

const DELAY_MS = 2
const counter = openSync(process.env['OTTLA_BENCH_SYNCS'] ?? '', 'a')
const original = new NodeDisk()
const open = original.open.bind(original)
const syncFolder = original.syncFolder.bind(original)

function delaySync(): Promise<void> {
  writeSync(counter, '.')
  return sleep(DELAY_MS)
}

NodeDisk.prototype.syncFolder = (folder) => delaySync().then(() => syncFolder(folder))

NodeDisk.prototype.open = async (path, mode) => {
  const file = await open(path, mode)
  const datasync = file.datasync.bind(file)
  const writev = file.writev.bind(file)
  file.datasync = (done) => void delaySync().then(() => datasync(done))
  if (mode === 'create-durable') file.writev = (...args) => void delaySync().then(() => writev(...args))
  return file
}
