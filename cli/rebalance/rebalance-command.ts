/** `ottla rebalance`, on Kubernetes and standalone. The operator plans and moves; this command only asks and reports. */
import { parseArgs } from 'node:util'
import { systemClock } from '../../common/clock.ts'
import { MAX_LISTED_MOVES } from '../../crds/types/cluster-balance.ts'
import { commandLine } from '../shared/command-line.ts'
import { interruptibly } from '../shared/interruptibly.ts'
import { timers } from '../shared/polling.ts'
import { linesText } from '../shared/text-table.ts'
import { DEFAULT_HTTP, WebClient, webUrl } from '../shared/web-client.ts'
import type { BalanceTarget } from './balance-target.ts'
import { httpTarget } from './http-target.ts'
import { previewText, resultText } from './rebalance-text.ts'
import { cancel, execute, preview, type RebalanceContext } from './requests.ts'

const DEFAULT_TIMEOUT_SECONDS = 60
const MAX_TIMEOUT_SECONDS = 24 * 3600

const USAGE = `Usage: ottla rebalance [--execute | --cancel] [options]

Previews the moves that would even out replicas, disk use and traffic, with each broker's load before and after.
Nothing moves without --execute. The broker config ottla.rebalance.bytes.per.second limits the rate of the copies.

  --execute             plan again, run the moves and show their progress, or follow a rebalance that is already requested;
                        exit with 1 if it is cancelled. Ctrl-C leaves it running
  --cancel              end the running rebalance, also an automatic one, and take back its unfinished copies
  -n, --namespace NAME  on Kubernetes: the Cluster's namespace, in the current context of your kubeconfig
  --http HOST:PORT      otherwise: a broker's web port (default ${DEFAULT_HTTP}); log in as for 'ottla brokers'
  --timeout SECONDS     how long to wait for the operator's answer, or through an outage (default ${DEFAULT_TIMEOUT_SECONDS});
                        a request without an answer is withdrawn
  --json                print the preview, with its ${MAX_LISTED_MOVES} largest moves, or the result as JSON; progress goes to standard error
  --help                this text

With --namespace, you need the rights to list Clusters, and to get, create and patch ClusterBalances. With --http on a
secured cluster, a preview needs Describe on the cluster, and --execute and --cancel need Alter.
`

const OPTIONS = {
  execute: { type: 'boolean' },
  cancel: { type: 'boolean' },
  namespace: { type: 'string', short: 'n' },
  http: { type: 'string' },
  timeout: { type: 'string' },
  json: { type: 'boolean' },
  help: { type: 'boolean' },
} as const

interface Options {
  readonly execute?: boolean
  readonly cancel?: boolean
  readonly namespace?: string
  readonly http?: string
  readonly json?: boolean
}

const { usageError, parsed, wholeNumber, checkNamespace } = commandLine('rebalance')

/** Resolves with the exit code. Errors: UsageError, CommandFailure. */
export async function rebalanceCommand(args: readonly string[]): Promise<number> {
  const { values } = parsed(() => parseArgs({ args: [...args], options: OPTIONS }))
  if (values.help) {
    process.stdout.write(USAGE)
    return 0
  }
  if (values.execute && values.cancel) throw usageError('--execute and --cancel exclude each other')
  const timeoutMs = (wholeNumber('--timeout', values.timeout, MAX_TIMEOUT_SECONDS) ?? DEFAULT_TIMEOUT_SECONDS) * 1000
  if (timeoutMs === 0) throw usageError('--timeout must be at least 1')
  const { namespace, http, json } = values
  const command = `ottla rebalance${namespace ? ` -n ${namespace}` : ''}${http ? ` --http ${http}` : ''}`
  const print = (line: string): void => void (json ? process.stderr : process.stdout).write(linesText([line]))
  return await withTarget(values, (target) =>
    interruptibly((signal) => run({ target, clock: systemClock, timers, print, timeoutMs, signal, command }, values)),
  )
}

async function run(context: RebalanceContext, options: Options): Promise<number> {
  const report = (result: unknown, text: string): void =>
    void process.stdout.write(options.json ? `${JSON.stringify(result, null, 2)}\n` : text)
  if (options.execute || options.cancel) {
    const result = await (options.execute ? execute(context) : cancel(context))
    report(result, resultText(result))
    return options.execute && result?.state !== 'Done' ? 1 : 0
  }
  const result = await preview(context)
  report(result, previewText(result, context.command))
  return 0
}

async function withTarget<T>({ namespace, http }: Options, work: (target: BalanceTarget) => Promise<T>): Promise<T> {
  if (namespace === undefined) return work(httpTarget(new WebClient(webUrl(http ?? DEFAULT_HTTP))))
  if (http !== undefined) throw usageError('--namespace excludes --http')
  checkNamespace(namespace)
  const { withKubernetes } = await import('../shared/kubernetes-session.ts')
  const { kubernetesTarget } = await import('./kubernetes-target.ts')
  return withKubernetes('rebalance', async (api) => work(await kubernetesTarget(api, namespace)))
}
