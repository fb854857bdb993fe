/** Generated visits to a shop. Every visitor views a page, every second one searches, and every fifth one clicks. */
import type { Send } from '../lib/kafka.ts'

const VISITS_PER_MINUTE = [40, 100, 60]
const PRODUCTS = ['kettle', 'lamp', 'tent']

/** Sends the events of the previous three minutes, keyed by user, and returns their number. */
export async function sendEvents(send: Send): Promise<number> {
  const startMs = new Date().setUTCSeconds(-60 * VISITS_PER_MINUTE.length, 0)
  let sentCount = 0
  for (const [minute, visitCount] of VISITS_PER_MINUTE.entries()) {
    for (let visit = 0; visit < visitCount; visit++) {
      const user = `user-${visit % 25}`
      const timeMs = startMs + minute * 60_000 + Math.floor((visit * 60_000) / visitCount)
      const types = ['page_view']
      if (visit % 2 === 0) types.push('search')
      if (visit % 5 === 0) types.push('click')
      for (const type of types) {
        const event = { type, user, product: PRODUCTS[visit % PRODUCTS.length], timeMs }
        await send('activity.events', user, event)
        sentCount++
      }
    }
  }
  return sentCount
}
