/**
 * What the web port answers: /livez and /readyz for probes, /metrics for Prometheus, the page at /, and the JSON API that
 * the page reads (/api/v1). Read-only, but for the stops and starts of brokers where several share a process.
 */
import { once } from 'node:events'
import { setImmediate as nextTurn } from 'node:timers/promises'
import express, { type Express, type Request, type Response, type Router } from 'express'
import { ApiError } from './api/api-error.ts'
import { restrictedSources } from './api/authorize.ts'
import { describeGroup, listGroups } from './api/groups.ts'
import { overview } from './api/overview.ts'
import { ReadGate, readRecords } from './api/records.ts'
import { describeTopic, listTopics } from './api/topics.ts'
import { answer, checkHost, createApp, endApi, endApp, param, sendApiError, serveBrokers, tell } from './app-parts.ts'
import { MetricsText } from './metrics-text.ts'
import { accessOf, requireLogin } from './web-login.ts'
import type { ApiSources, WebSources } from './web-sources.ts'

/** Scrapes at once, of which each holds its numbers until it was sent. */
const MAX_SCRAPES = 8

/** `startedMs`: when the broker started, by the monotonic clock. */
export async function createWebApp(sources: WebSources, startedMs: number): Promise<Express> {
  const app = createApp({ mayChange: sources.control !== undefined })
  app.get(['/livez', '/healthz'], (_request, response) => tell(response, sources.stuckReason()))
  app.get('/readyz', (_request, response) => tell(response, sources.notReadyReason()))
  // Metrics name every topic and group, and the HTTPS port may be exposed more widely.
  app.get('/metrics', (request, _response, next) => (request.secure ? next('route') : next()), metricsHandler(sources))
  app.use(checkHost(() => [...sources.hosts, ...sources.broker.configs.current.get('ottla.web.hosts')]))
  if (sources.security !== undefined) app.use(requireLogin(sources.security, sources.isStarting), sendApiError)
  app.use('/api', apiRouter(sources, startedMs))
  await endApp(app, sources.logger)
  return app
}

/** What is answered before a broker knows of any topic. */
const WHILE_STARTING = ['/overview', '/brokers']

function apiRouter(sources: WebSources, startedMs: number): Router {
  const router = express.Router()
  const gate = new ReadGate()
  const sourcesOf = (request: Request): ApiSources => restrictedSources(sources, accessOf(request))
  router.use('/v1', (request, _response, next) => {
    const isOfBrokers = request.path.startsWith('/brokers/')
    if (sources.isStarting() && !isOfBrokers && !WHILE_STARTING.includes(request.path)) {
      throw new ApiError(503, 'STARTING', 'The broker is starting: it loads its logs.')
    }
    next()
  })
  router.get(
    '/v1/overview',
    answer((request) => overview(sourcesOf(request), startedMs)),
  )
  router.get(
    '/v1/topics',
    answer((request, query) => listTopics(sourcesOf(request), query)),
  )
  router.get(
    '/v1/topics/:topic',
    answer((request, query) => describeTopic(sourcesOf(request), param(request, 'topic'), query)),
  )
  router.get(
    '/v1/topics/:topic/records',
    answer((request, query) => readRecords(sourcesOf(request), gate, param(request, 'topic'), query)),
  )
  router.get(
    '/v1/groups',
    answer((request, query) => listGroups(sourcesOf(request), query)),
  )
  router.get(
    '/v1/group',
    answer((request, query) => describeGroup(sourcesOf(request), query.get('id') ?? '')),
  )
  serveBrokers(router, sources)
  endApi(router)
  return router
}

function metricsHandler(sources: WebSources): (request: Request, response: Response) => Promise<void> {
  let metrics: MetricsText | undefined
  let scrapes = 0
  return async (request, response) => {
    metrics ??= new MetricsText(sources)
    response.type(metrics.contentType)
    if (request.method === 'HEAD') {
      response.end()
      return
    }
    if (scrapes >= MAX_SCRAPES) {
      response.status(503).type('text/plain').send('Too many scrapes at once.\n')
      return
    }
    scrapes++
    try {
      for (const chunk of await metrics.chunks()) {
        if (response.destroyed) return
        if (response.write(chunk)) await nextTurn()
        else await Promise.race([once(response, 'drain'), once(response, 'close')])
      }
      response.end()
    } finally {
      scrapes--
    }
  }
}
