/** The decoder process. It answers each job with its outcomes, and ends when the broker disconnects or dies. */
import { writeFileSync } from 'node:fs'
import { DecodeJobs, type Job } from './decode-jobs.ts'

try {
  // A full heap aborts this process. Its core dump would hold records, and anyone who can produce could fill a disk.
  writeFileSync('/proc/self/coredump_filter', '0')
} catch {
  // Only Linux has the file.
}

const jobs = new DecodeJobs()
process.on('message', (job) => process.send?.(jobs.run(job as Job)))
// Ready.
process.send?.([])
