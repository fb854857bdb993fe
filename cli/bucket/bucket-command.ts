/** `ottla bucket`: checks, before a disaster, that the bucket can bring a cluster back. */
import { systemClock } from '../../common/clock.ts'
import type { Arguments } from '../shared/arguments.ts'
import { BUCKET_OPTIONS, chooseClusterId, parseBucket, withBucket } from '../shared/bucket-options.ts'
import { EXIT_INCOMPLETE, type Command, type Result } from '../shared/command.ts'
import { interruptibly } from '../shared/interruptibly.ts'
import { timers, type PollContext } from '../shared/polling.ts'
import { linesText } from '../shared/text-table.ts'
import { DEFAULT_HTTP, WebClient, webUrl } from '../shared/web-client.ts'
import { flush, httpTarget, type FlushTarget } from './flush.ts'
import { verifyBucket, type Verdict } from './verify.ts'
import { verdictText } from './verify-text.ts'

const DEFAULT_TIMEOUT_SECONDS = 600
const MAX_SECONDS = 365 * 24 * 3600

export const bucketCommand: Command = {
  actions: {
    flush: {
      summary: `Uploads the records of tiered and backed-up topics, the group offsets and the metadata now. It exits with 0 once the
      bucket has all that was committed before the call, and names what it waits for.`,
      options: {
        '-n, --namespace NAME':
          "on Kubernetes: the Cluster's namespace, in the current context of your kubeconfig; needs the rights to get and patch ClusterStates, and to list Brokers and PartitionSlices",
        '--http HOST:PORT': `otherwise: a broker's web port (default ${DEFAULT_HTTP}); log in as for 'ottla brokers', with Alter on the cluster`,
        '--timeout SECONDS': `exit with 1 after this time (default ${DEFAULT_TIMEOUT_SECONDS})`,
      },
      run: flushCommand,
    },
    verify: {
      summary: `Downloads and checks all that a restore would use, and prints what it would give back. It only reads, and needs no
      cluster. It exits with 1 if an object is damaged or missing, and 3 if the newest 'ottla backup' is partial.`,
      options: {
        ...BUCKET_OPTIONS,
        '--cluster-id ID': 'needed if the bucket has several clusters',
        '--max-age SECONDS': 'also exit with 1 if the saved metadata is older',
      },
      run: verifyCommand,
    },
  },
}

const context: PollContext = {
  clock: systemClock,
  timers,
  print: (line) => void process.stderr.write(linesText([line])),
}

async function flushCommand(args: Arguments): Promise<Result> {
  args.atMostOne('namespace', 'http')
  const namespace = args.namespace()
  const timeoutMs = (args.integer('timeout', 1, MAX_SECONDS) ?? DEFAULT_TIMEOUT_SECONDS) * 1000
  const run = (target: FlushTarget): Promise<Result> =>
    interruptibly(async (signal) => {
      const asOf = new Date(systemClock.wallMs()).toISOString()
      await flush(target, { ...context, timeoutMs, signal })
      return {
        json: { asOf },
        text: `The bucket has the tiered and backed-up topics, group offsets and metadata as of ${asOf}.\n`,
      }
    })
  if (namespace === undefined) return await run(httpTarget(new WebClient(webUrl(args.text('http') ?? DEFAULT_HTTP))))
  const { withKubernetes } = await import('../shared/kubernetes-session.ts')
  const { kubernetesTarget } = await import('./kubernetes-target.ts')
  return await withKubernetes('bucket', (api) => run(kubernetesTarget(api, namespace)))
}

async function verifyCommand(args: Arguments): Promise<Result> {
  const maxAgeMs = (args.integer('max-age', 0, MAX_SECONDS) ?? Infinity) * 1000
  const verdict = await withBucket(parseBucket(args.values(BUCKET_OPTIONS)), async (bucket) =>
    verifyBucket(bucket, await chooseClusterId(bucket, args.text('cluster-id')), context, maxAgeMs),
  )
  return { json: verdict, jsonIndent: 2, text: verdictText(verdict), exitCode: exitCodeOfVerdict(verdict) }
}

export function exitCodeOfVerdict({ problems, resourceBackups: [newest] }: Verdict): number {
  if (problems.length > 0) return 1
  return newest?.isPartial ? EXIT_INCOMPLETE : 0
}
