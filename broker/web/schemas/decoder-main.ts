/** The decoder process. It answers each job with its outcomes, and ends when the broker disconnects or dies. */
import { DecodeJobs, type Job } from './decode-jobs.ts'

const jobs = new DecodeJobs()
process.on('message', (job) => process.send?.(jobs.run(job as Job)))
// Ready.
process.send?.([])
