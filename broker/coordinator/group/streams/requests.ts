/** What a broker loads at its first request for a streams group. */
export { describeGroup } from './describe-group.ts'
export { heartbeat } from './heartbeat.ts'
export { validateHeartbeat } from './heartbeat-validation.ts'
