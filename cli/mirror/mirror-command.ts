/** `ottla mirror status`, `verify`, `promote` and `wait`, on Kubernetes and standalone. */
import { systemClock } from '../../common/clock.ts'
import { DEFAULT_OFFSET_GAP, MAX_OFFSET_GAP, MAX_QUIET_SECONDS, QUIET_MS } from '../../crds/types/mirror.ts'
import { CLIENT_OPTIONS } from '../client/client-settings.ts'
import { warn } from '../client/output.ts'
import type { Arguments } from '../shared/arguments.ts'
import { EXIT_INCOMPLETE, progressPrinter, type Command, type Result } from '../shared/command.ts'
import { UsageError } from '../shared/errors.ts'
import { timers } from '../shared/polling.ts'
import { linesText } from '../shared/text-table.ts'
import { DEFAULT_HTTP, WebClient, webUrl } from '../shared/web-client.ts'
import { dryRun } from './dry-run.ts'
import { findMirror, type MirrorTarget } from './mirror-target.ts'
import { cancelPromotion, promote, type PromoteRequest } from './promote.ts'
import { orphansText, statusText } from './status-text.ts'
import { namesText } from './summary.ts'
import { waitForGroups } from './wait-for-groups.ts'

const DEFAULT_TIMEOUT_SECONDS = 600
const MAX_TIMEOUT_SECONDS = 7 * 24 * 3600
const MAX_LISTED_TOPICS = 20

const DETAIL_OPTIONS = {
  '--summary': `group the topics; the default above ${MAX_LISTED_TOPICS} topics, for status and promote only on a terminal`,
  '--verbose': 'list every topic',
}

export const mirrorCommand: Command = {
  actions: {
    status: {
      operands: '[MIRROR]',
      summary: "Shows each topic's state and lag, and what blocks its promotion. Its JSON is that of /api/v1/mirrors.",
      options: DETAIL_OPTIONS,
      run: statusCommand,
    },
    verify: {
      operands: 'MIRROR [TOPIC...]',
      summary:
        'Reads the committed records of both clusters, and exits with 1 if they differ or the copy stays behind. Producers may keep running.',
      options: {
        ...CLIENT_OPTIONS,
        '--source-bootstrap-server HOST:PORT': 'the source; required',
        '--source-command-config FILE': 'the client properties for the source',
        '--sample N': 'compare about N records of each partition, from its start to its end (default: all)',
        '--max-bytes-per-second N': 'the most to read from each cluster (default: no limit)',
        ...DETAIL_OPTIONS,
      },
      run: verifyCommand,
    },
    promote: {
      operands: 'MIRROR [TOPIC...]',
      summary: `Adds topics to the Mirror's 'promote' list, and waits until they accept writes and their group offsets are final.
      Stop the source's producers first. A promotion cannot be undone.`,
      options: {
        '--all': 'every topic of the Mirror; exit with 3 if one is not copied',
        '--dry-run':
          'change nothing: list the configs that will differ, and what blocks; exit with 1 if something does',
        '--quiet-time SECONDS': `how long the source has to stay unchanged (default ${QUIET_MS / 1000})`,
        '--force': 'do not wait for the source; records that are not copied yet are lost',
        '--offset-gap N': `with --force: offsets to skip before the first new record (default ${DEFAULT_OFFSET_GAP}, or twice the last known lag if that is more)`,
        '--timeout SECONDS': `exit with 1 after this time (default ${DEFAULT_TIMEOUT_SECONDS}); the request stays. 0: only request`,
        '--cancel': 'withdraw a request that is still waiting',
        ...DETAIL_OPTIONS,
      },
      run: promoteCommand,
    },
    wait: {
      operands: 'MIRROR GROUP...',
      summary: `Returns once the groups have the same offsets here as on the source.
      Stop their consumers first, and then start them here.`,
      options: { '--timeout SECONDS': `exit with 1 after this time (default ${DEFAULT_TIMEOUT_SECONDS})` },
      run: waitCommand,
    },
  },
  options: {
    '-n, --namespace NAME': "on Kubernetes: the Cluster's namespace, in the current context of your kubeconfig",
    '--http HOST:PORT': `otherwise: a broker's web port (default ${DEFAULT_HTTP}); log in as for 'ottla brokers'`,
    '--config FILE':
      "without --namespace: the config file of 'ottla start', which promote needs and edits; its host and web port are the default of --http",
  },
}

async function statusCommand(args: Arguments): Promise<Result> {
  const [name] = args.operands
  const maxListed = maxListedOf(args, process.stdout.isTTY)
  const view = await withTarget(args, (target) => target.read({ withOrphans: true }))
  const orphans = orphansText((view.orphanedCopies ?? []).filter(({ mirror }) => mirror === (name ?? mirror)))
  if (name !== undefined && orphans !== '') throw new UsageError(orphans.trim())
  const mirrors = name === undefined ? view.mirrors : [findMirror(view, name)]
  const parts = [...mirrors.map((mirror) => statusText(mirror, view.nowMs, maxListed)), orphans]
  const text = parts.filter((part) => part !== '').join('\n') || 'There are no Mirrors.\n'
  return { json: { ...view, mirrors }, jsonIndent: 2, text }
}

async function verifyCommand(args: Arguments): Promise<Result> {
  const [name = '', ...topics] = args.operands
  const maxListed = maxListedOf(args, true)
  const { verify } = await import('./verify/verify.ts')
  return verify(args, maxListed, topics, async () =>
    findMirror(await withTarget(args, (target) => target.read()), name),
  )
}

async function promoteCommand(args: Arguments): Promise<Result> {
  const [mirror = '', ...topics] = args.operands
  const isDryRun = args.has('dry-run')
  if (args.has('all') === topics.length > 0) throw args.error('expected a Mirror, and either topics or --all')
  if (args.has('offset-gap') && !args.has('force')) throw args.error('--offset-gap needs --force')
  args.atMostOne('cancel', 'force', 'quiet-time')
  args.atMostOne('cancel', 'dry-run')
  if (!isDryRun && !args.has('namespace') && !args.has('config'))
    throw args.error("pass --namespace for Kubernetes, or --config with the config file of 'ottla start'")
  const request: PromoteRequest = {
    mirror,
    topics: args.has('all') ? 'all' : topics,
    mode: args.has('force') ? 'Forced' : 'Planned',
    offsetGap: args.integer('offset-gap', 0, MAX_OFFSET_GAP),
    quietSeconds: args.integer('quiet-time', 1, MAX_QUIET_SECONDS),
    maxListed: maxListedOf(args, isDryRun || process.stdout.isTTY),
    timeoutMs: timeoutMsOf(args),
  }
  if (isDryRun) {
    const { lines, isBlocked } = dryRun(await withTarget(args, (target) => target.read()), request)
    return { json: { isBlocked, lines }, text: linesText(lines), exitCode: isBlocked ? 1 : 0 }
  }
  return await withTarget(args, async (target) => {
    const context = { target, clock: systemClock, timers, print: progressPrinter(args) }
    let lacking: string[] = []
    if (args.has('cancel')) await cancelPromotion(context, request)
    else lacking = await promote(context, request)
    if (lacking.length > 0) warn(`not ready for clients: ${namesText(lacking, true)}`)
    const exitCode = lacking.length > 0 ? EXIT_INCOMPLETE : 0
    return { ...(args.isJson && { json: findMirror(await target.read(), mirror) }), exitCode }
  })
}

async function waitCommand(args: Arguments): Promise<Result> {
  const [mirror = '', ...groups] = args.operands
  const request = { mirror, groups, timeoutMs: timeoutMsOf(args) }
  const print = progressPrinter(args)
  await withTarget(args, (target) => waitForGroups({ target, clock: systemClock, timers, print }, request))
  return { json: { mirror, groups } }
}

/** Scripts read a line for each topic from status and promote, so those summarize by default only on a terminal. */
function maxListedOf(args: Arguments, isSummaryDefault: boolean): number {
  args.atMostOne('summary', 'verbose')
  if (args.has('summary')) return 0
  return isSummaryDefault && !args.has('verbose') ? MAX_LISTED_TOPICS : Infinity
}

function timeoutMsOf(args: Arguments): number {
  return (args.integer('timeout', 0, MAX_TIMEOUT_SECONDS) ?? DEFAULT_TIMEOUT_SECONDS) * 1000
}

async function withTarget<T>(args: Arguments, work: (target: MirrorTarget) => Promise<T>): Promise<T> {
  const [namespace, http, config] = [args.namespace(), args.text('http'), args.text('config')]
  if (namespace === undefined) {
    const { standaloneTarget, webAddressIn } = await import('./standalone-target.ts')
    const address = http ?? (config === undefined ? DEFAULT_HTTP : await webAddressIn(config))
    return work(standaloneTarget(new WebClient(webUrl(address)), config))
  }
  if (http !== undefined || config !== undefined) throw args.error('--namespace excludes --http and --config')
  const { withKubernetes } = await import('../shared/kubernetes-session.ts')
  const { kubernetesTarget } = await import('./kubernetes-target.ts')
  return withKubernetes('mirror', (api) => work(kubernetesTarget(api, namespace)))
}
