/**
 * What the web port of a stopped broker answers, where other brokers of its process may run: the page and the list of
 * brokers, so that it can be started from there. Probes and scrapes are told that it is stopped.
 */
import express, { type Express } from 'express'
import { ApiError } from './api/api-error.ts'
import { checkHost, createApp, endApi, endApp, serveBrokers, tell } from './app-parts.ts'
import type { StoppedWebSources } from './web-sources.ts'

export async function createStoppedApp(sources: StoppedWebSources): Promise<Express> {
  const { brokerId, control, hosts, isSecured, logger } = sources
  const app = createApp({ mayChange: true })
  app.get(['/livez', '/healthz', '/readyz', '/metrics'], (_request, response) => tell(response, 'stopped'))
  app.use(checkHost(() => hosts))
  const router = express.Router()
  const hint = isSecured ? "Start it from another broker's page." : 'It can be started under Brokers.'
  if (!isSecured) serveBrokers(router, { brokerId, control })
  router.use('/v1', () => {
    throw new ApiError(503, 'STOPPED', `Broker ${brokerId} is stopped. ${hint}`)
  })
  endApi(router)
  app.use('/api', router)
  await endApp(app, logger)
  return app
}
