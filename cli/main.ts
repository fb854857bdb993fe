#!/usr/bin/env node
/**
 * The entry of the `ottla` program. It only prepares the process, before any other module is loaded: compiled code is
 * cached between starts, and the thread pool that does all file work has more than Node's four threads, so that slow
 * fsyncs don't hold up reads. A signal that comes meanwhile ends it: a pod that is deleted as it starts would else stay until it
 * is killed, minutes later.
 */
import module from 'node:module'
import { endEarly } from './shared/early-end.ts'
import { unsupportedNodeMessage, unsupportedSystemMessage } from './shared/platform.ts'

const unsupported =
  unsupportedNodeMessage(process.versions.node) ?? unsupportedSystemMessage(process.platform, process.argv[2])
if (unsupported !== undefined) {
  process.stderr.write(`ottla: ${unsupported}\n`)
  process.exit(2)
}
process.on('SIGTERM', endEarly)
process.on('SIGINT', endEarly)
module.enableCompileCache()
process.env['UV_THREADPOOL_SIZE'] ??= '16'
const { checkOutput, runProgram } = await import('./program.ts')
checkOutput()
process.exitCode = await runProgram(process.argv.slice(2))
