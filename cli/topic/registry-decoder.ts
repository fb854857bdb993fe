/** Decodes consumed records with the console's decoder. Loaded only with `--schema-registry`. */
import { OUT_OF_TIME } from '../../broker/web/schemas/decoder-process.ts'
import { RecordDecoder } from '../../broker/web/schemas/record-decoder.ts'
import { framed, type Decoded } from '../../broker/web/schemas/wire-format.ts'
import { systemClock } from '../../common/clock.ts'
import { silentLogger } from '../../common/logger.ts'
import type { Invocation } from '../client/actions.ts'
import { timers } from '../client/client.ts'
import { parseSchemaRegistry } from '../shared/schema-registry.ts'
import type { OutputRecord, Role } from './record-json.ts'

interface RegistryDecoder {
  /** Sets `decoded` on the records that have a schema id. */
  decode(topic: string, records: readonly OutputRecord[]): Promise<void>
  close(): void
}

const HEAP_BYTES = 256 * 1024 * 1024
const MAX_WARNINGS = 20
/** The decoder's time limit is that of a web request, and includes its own start. */
const MAX_ATTEMPTS = 5

export async function registryDecoder({ args, client }: Invocation, roles: readonly Role[]): Promise<RegistryDecoder> {
  const caFile = args.text('schema-registry-ca')
  const settings = parseSchemaRegistry(
    { url: args.text('schema-registry'), ...(caFile && { caFile }) },
    '--schema-registry',
    process.env,
  )
  await settings.readCredentials?.()
  const decoder = new RecordDecoder(settings, {
    clock: systemClock,
    timers,
    logger: silentLogger,
    heapBytes: HEAP_BYTES,
  })
  const warnings = new Set<string>()
  const noted = (decoded: Decoded): Decoded => {
    if ('json' in decoded) return decoded
    const warning = `records with schema ${decoded.schemaId} are printed undecoded: ${decoded.error}`
    if (warnings.size < MAX_WARNINGS && !warnings.has(warning)) {
      warnings.add(warning)
      client.incomplete(warning)
    }
    return decoded
  }
  return {
    decode: async (topic, records) => {
      const parts = new Set(
        records.flatMap((record) =>
          roles.flatMap((role) => {
            const part = framed(record[role], role)
            return part ? { ...part, role, record } : []
          }),
        ),
      )
      for (let attempt = 1; parts.size > 0 && attempt <= MAX_ATTEMPTS; attempt++) {
        const results = await decoder.forRequest(undefined, topic).decode([...parts], Number.MAX_SAFE_INTEGER)
        for (const part of parts) {
          const result = results.get(part)
          if (!result || (attempt < MAX_ATTEMPTS && 'error' in result && result.error === OUT_OF_TIME.error)) continue
          part.record.decoded = { ...part.record.decoded, [part.role]: noted(result) }
          parts.delete(part)
        }
      }
    },
    close: () => decoder.close(),
  }
}
