/** `ottla mirror status`, `promote` and `wait`, on Kubernetes and standalone. */
import { parseArgs } from 'node:util'
import { systemClock } from '../../common/clock.ts'
import { DEFAULT_OFFSET_GAP, MAX_OFFSET_GAP } from '../../crds/types/mirror.ts'
import { commandLine } from '../shared/command-line.ts'
import { UsageError } from '../shared/errors.ts'
import { timers } from '../shared/polling.ts'
import { linesText } from '../shared/text-table.ts'
import { DEFAULT_HTTP, WebClient, webUrl } from '../shared/web-client.ts'
import { findMirror, type MirrorTarget } from './mirror-target.ts'
import { cancelPromotion, promote, type PromoteRequest } from './promote.ts'
import { orphansText, statusText } from './status-text.ts'
import { waitForGroups } from './wait-for-groups.ts'

const DEFAULT_TIMEOUT_SECONDS = 600
const MAX_TIMEOUT_SECONDS = 7 * 24 * 3600

const USAGE = `Usage: ottla mirror status [MIRROR] [options]
       ottla mirror promote MIRROR (TOPIC... | --all) [options]
       ottla mirror wait MIRROR GROUP... [options]

status shows each topic's state and lag, and what blocks its promotion. promote adds topics to the Mirror's 'promote' list, and
waits until they accept writes and their group offsets are final. Stop the source's producers first. A promotion cannot be undone.
wait returns once the groups have the same offsets here as on the source. Stop their consumers first, and then start them here.

  -n, --namespace NAME  on Kubernetes: the Cluster's namespace, in the current context of your kubeconfig
  --http HOST:PORT      otherwise: a broker's web port (default ${DEFAULT_HTTP}); log in as for 'ottla brokers'
  --help                this text

status:
  --json                print what /api/v1/mirrors returns

promote:
  --config FILE         without --namespace: the config file of 'ottla start', which this command edits;
                        its host and httpPort are the default of --http
  --all                 every topic that the Mirror copies
  --force               do not wait for the source; records that are not copied yet are lost
  --offset-gap N        with --force: offsets to skip before the first new record
                        (default ${DEFAULT_OFFSET_GAP}, or twice the last known lag if that is more)
  --timeout SECONDS     exit with 1 after this time (default ${DEFAULT_TIMEOUT_SECONDS}); the request stays. 0: only request, and exit with 0
  --cancel              withdraw a request that is still waiting

wait:
  --timeout SECONDS     exit with 1 after this time (default ${DEFAULT_TIMEOUT_SECONDS})
`

const COMMON_OPTIONS = { namespace: { type: 'string', short: 'n' }, http: { type: 'string' } } as const
const STATUS_OPTIONS = { ...COMMON_OPTIONS, json: { type: 'boolean' } } as const
const WAIT_OPTIONS = { ...COMMON_OPTIONS, timeout: { type: 'string' } } as const
const PROMOTE_OPTIONS = {
  ...COMMON_OPTIONS,
  config: { type: 'string' },
  all: { type: 'boolean' },
  force: { type: 'boolean' },
  'offset-gap': { type: 'string' },
  timeout: { type: 'string' },
  cancel: { type: 'boolean' },
} as const

interface TargetOptions {
  readonly namespace?: string
  readonly http?: string
  readonly config?: string
}

const { usageError, parsed, wholeNumber, checkNamespace } = commandLine('mirror')

/** Resolves with the exit code. Errors: UsageError, CommandFailure. */
export async function mirrorCommand(args: readonly string[]): Promise<number> {
  const [action, ...rest] = args
  if (args.includes('--help')) process.stdout.write(USAGE)
  else if (action === 'status') await statusCommand(rest)
  else if (action === 'promote') await promoteCommand(rest)
  else if (action === 'wait') await waitCommand(rest)
  else throw usageError("'ottla mirror' takes status, promote or wait")
  return 0
}

async function statusCommand(args: string[]): Promise<void> {
  const { values, positionals } = parsed(() => parseArgs({ args, options: STATUS_OPTIONS, allowPositionals: true }))
  const [name, extra] = positionals
  if (extra !== undefined) throw usageError(`unexpected '${extra}'`)
  const view = await withTarget(values, (target) => target.read({ withOrphans: true }))
  const orphans = orphansText((view.orphanedCopies ?? []).filter(({ mirror }) => mirror === (name ?? mirror)))
  if (name !== undefined && orphans !== '') throw new UsageError(orphans.trim())
  const mirrors = name === undefined ? view.mirrors : [findMirror(view, name)]
  const parts = [...mirrors.map((mirror) => statusText(mirror, view.nowMs)), orphans]
  const text = parts.filter((part) => part !== '').join('\n') || 'There are no Mirrors.\n'
  process.stdout.write(values.json === true ? `${JSON.stringify({ ...view, mirrors }, null, 2)}\n` : text)
}

async function promoteCommand(args: string[]): Promise<void> {
  const { values, positionals } = parsed(() => parseArgs({ args, options: PROMOTE_OPTIONS, allowPositionals: true }))
  const { all = false, force = false, cancel = false, timeout, 'offset-gap': gap } = values
  const [mirror, ...topics] = positionals
  if (mirror === undefined || all === topics.length > 0)
    throw usageError('expected a Mirror, and either topics or --all')
  if (gap !== undefined && !force) throw usageError('--offset-gap needs --force')
  if (cancel && force) throw usageError('--cancel and --force exclude each other')
  if (values.namespace === undefined && values.config === undefined)
    throw usageError("pass --namespace for Kubernetes, or --config with the config file of 'ottla start'")
  const request: PromoteRequest = {
    mirror,
    topics: all ? 'all' : topics,
    mode: force ? 'Forced' : 'Planned',
    offsetGap: wholeNumber('--offset-gap', gap, MAX_OFFSET_GAP),
    timeoutMs: timeoutMsOf(timeout),
  }
  const run = cancel ? cancelPromotion : promote
  await withTarget(values, (target) => run({ target, clock: systemClock, timers, print }, request))
}

async function waitCommand(args: string[]): Promise<void> {
  const { values, positionals } = parsed(() => parseArgs({ args, options: WAIT_OPTIONS, allowPositionals: true }))
  const [mirror, ...groups] = positionals
  if (mirror === undefined || groups.length === 0) throw usageError('expected a Mirror and groups')
  const request = { mirror, groups, timeoutMs: timeoutMsOf(values.timeout) }
  await withTarget(values, (target) => waitForGroups({ target, clock: systemClock, timers, print }, request))
}

function print(line: string): void {
  process.stdout.write(linesText([line]))
}

function timeoutMsOf(seconds: string | undefined): number {
  return (wholeNumber('--timeout', seconds, MAX_TIMEOUT_SECONDS) ?? DEFAULT_TIMEOUT_SECONDS) * 1000
}

async function withTarget<T>(options: TargetOptions, work: (target: MirrorTarget) => Promise<T>): Promise<T> {
  const { namespace, http, config } = options
  if (namespace === undefined) {
    const { standaloneTarget, webAddressIn } = await import('./standalone-target.ts')
    const address = http ?? (config === undefined ? DEFAULT_HTTP : await webAddressIn(config))
    return work(standaloneTarget(new WebClient(webUrl(address)), config))
  }
  if (http !== undefined || config !== undefined) throw usageError('--namespace excludes --http and --config')
  checkNamespace(namespace)
  const { withKubernetes } = await import('../shared/kubernetes-session.ts')
  const { kubernetesTarget } = await import('./kubernetes-target.ts')
  return withKubernetes('mirror', (api) => work(kubernetesTarget(api, namespace)))
}
