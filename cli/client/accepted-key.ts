import { SourceError } from '../../broker/peers/source-error.ts'
import { Client } from './client.ts'
import type { ClientSettings } from './connection.ts'

/** Of several keys, Java presents the first whose CA the broker names. Node does not show those names, so each is tried in turn. */
export async function withAcceptedKey(
  settings: ClientSettings,
  [next, ...rest]: readonly ClientSettings['security'][],
): Promise<ClientSettings> {
  if (next === undefined) return settings
  const client = new Client(settings)
  try {
    await client.metadata([]).finally(() => client.close())
    return settings
  } catch (error) {
    if (!(error instanceof SourceError)) throw error
    // The command meets any other error again, and reports it.
    return error.reason === 'TlsFailed' ? await withAcceptedKey({ ...settings, security: next }, rest) : settings
  }
}
