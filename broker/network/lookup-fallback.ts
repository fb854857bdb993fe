/** DNS can fail together with the Kubernetes control plane. One broken connection must not then part two healthy brokers. */
import { lookup as systemLookup } from 'node:dns'
import type { LookupFunction } from 'node:net'
import type { Timers } from '../../common/timers.ts'

type Callback = Parameters<LookupFunction>[2]
type Answer = Parameters<Callback>

const MAX_WAIT_MS = 1000

/**
 * Answers with a name's last addresses if its lookup fails or takes over a second, unless the name does not exist. Keeps one
 * answer for each name, so it is for the names of brokers only.
 */
export function lookupWithFallback(timers: Timers, lookup: LookupFunction = systemLookup): LookupFunction {
  const known = new Map<string, Answer>()
  /** Lookups that hang hold a thread each, so callers share the one under way. */
  const waiting = new Map<string, Set<Callback>>()
  return (hostname, options, callback) => {
    const key = JSON.stringify([hostname, options])
    const running = waiting.get(key)
    const callbacks = running ?? new Set()
    const last = known.get(key)
    const timer = last && timers.schedule(MAX_WAIT_MS, () => finish(...last))
    const finish: Callback = (...answer) => {
      timer?.cancel()
      callbacks.delete(finish)
      callback(...answer)
    }
    callbacks.add(finish)
    if (running !== undefined) return
    waiting.set(key, callbacks)
    lookup(hostname, options, (...answer) => {
      const [error] = answer
      waiting.delete(key)
      if (error === null) known.set(key, answer)
      else if (error.code === 'ENOTFOUND') known.delete(key)
      for (const each of callbacks) each(...(known.get(key) ?? answer))
    })
  }
}
