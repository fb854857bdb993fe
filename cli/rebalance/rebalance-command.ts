/** `ottla rebalance`, on Kubernetes and standalone. The operator plans and moves; this command only asks and reports. */
import { systemClock } from '../../common/clock.ts'
import { isActive, MAX_LISTED_MOVES, type RebalanceProgress } from '../../crds/types/cluster-balance.ts'
import type { Arguments } from '../shared/arguments.ts'
import { EXIT_INCOMPLETE, progressPrinter, type Command, type Result } from '../shared/command.ts'
import { interruptibly } from '../shared/interruptibly.ts'
import { timers } from '../shared/polling.ts'
import { DEFAULT_HTTP, WebClient, webUrl } from '../shared/web-client.ts'
import type { BalanceTarget } from './balance-target.ts'
import { httpTarget } from './http-target.ts'
import { previewText, resultText } from './rebalance-text.ts'
import { cancel, execute, preview, type RebalanceContext } from './requests.ts'

const DEFAULT_TIMEOUT_SECONDS = 60
const MAX_TIMEOUT_SECONDS = 24 * 3600

export const rebalanceCommand: Command = {
  summary: `Previews the moves that would even out replicas, disk use and traffic, with each broker's load before and after.
  Nothing moves without --execute. The broker config ottla.rebalance.bytes.per.second limits the rate of the copies.
  As JSON, a preview has its ${MAX_LISTED_MOVES} largest moves.`,
  options: {
    '--execute':
      'plan again, run the moves and show their progress, or follow a rebalance that is already requested; exit with 1 if it is cancelled, and 3 if an obstacle remains. Ctrl-C leaves it running',
    '--cancel': 'end the running rebalance, also an automatic one, and take back its unfinished copies',
    '-n, --namespace NAME': "on Kubernetes: the Cluster's namespace, in the current context of your kubeconfig",
    '--http HOST:PORT': `otherwise: a broker's web port (default ${DEFAULT_HTTP}); log in as for 'ottla brokers'`,
    '--timeout SECONDS': `how long to wait for the operator's answer, or through an outage (default ${DEFAULT_TIMEOUT_SECONDS}); a request without an answer is withdrawn`,
  },
  notes: `With --namespace, you need the rights to list Clusters, and to get, create and patch ClusterBalances. With --http on a
secured cluster, a preview needs Describe on the cluster, and --execute and --cancel need Alter.`,
  run: rebalance,
}

async function rebalance(args: Arguments): Promise<Result> {
  args.atMostOne('execute', 'cancel')
  args.atMostOne('namespace', 'http')
  const timeoutMs = (args.integer('timeout', 1, MAX_TIMEOUT_SECONDS) ?? DEFAULT_TIMEOUT_SECONDS) * 1000
  const [namespace, http] = [args.namespace(), args.text('http')]
  const command = `ottla rebalance${namespace ? ` -n ${namespace}` : ''}${http ? ` --http ${http}` : ''}`
  const print = progressPrinter(args)
  return await withTarget(namespace, http, (target) =>
    interruptibly((signal) => run({ target, clock: systemClock, timers, print, timeoutMs, signal, command }, args)),
  )
}

async function run(context: RebalanceContext, args: Arguments): Promise<Result> {
  if (args.has('execute') || args.has('cancel')) {
    const result = await (args.has('execute') ? execute(context) : cancel(context))
    const exitCode = args.has('execute') ? exitCodeOfRun(result) : Number(isActive(result ?? undefined))
    return { json: result, jsonIndent: 2, text: resultText(result), exitCode }
  }
  const result = await preview(context)
  return { json: result, jsonIndent: 2, text: previewText(result, context.command) }
}

/** The message of a finished rebalance names the imbalance that is left. */
function exitCodeOfRun(result: RebalanceProgress | null): number {
  if (result?.state !== 'Done') return 1
  return result.message ? EXIT_INCOMPLETE : 0
}

async function withTarget<T>(
  namespace: string | undefined,
  http: string | undefined,
  work: (target: BalanceTarget) => Promise<T>,
): Promise<T> {
  if (namespace === undefined) return work(httpTarget(new WebClient(webUrl(http ?? DEFAULT_HTTP))))
  const { withKubernetes } = await import('../shared/kubernetes-session.ts')
  const { kubernetesTarget } = await import('./kubernetes-target.ts')
  return withKubernetes('rebalance', async (api) => work(await kubernetesTarget(api, namespace)))
}
