/** Passes a Kafka request to this broker's own handlers, so that the console's writes get the same checks as a client's. */
import { withoutRegions } from '../../../common/file-region.ts'
import { releaseAll } from '../../../common/block-pool.ts'
import { decodeResponse, encodeRequest } from '../../protocol/frame.ts'
import type { Api, Decoded, Input, Message } from '../../protocol/schema.ts'
import { ANONYMOUS } from '../../security/identity.ts'
import type { ApiSources } from '../web-sources.ts'

const SIZE_PREFIX_BYTES = 4

export async function localRequest<Request extends Message, Response extends Message>(
  { broker, access }: ApiSources,
  { request, response }: Api<Request, Response>,
  version: number,
  body: Input<Request>,
): Promise<Decoded<Response>> {
  const client = access?.client ?? { ...ANONYMOUS, remoteAddress: '127.0.0.1', listener: 'HTTP' }
  const frame = Buffer.concat(encodeRequest(request, version, 0, 'ottla-console', body)).subarray(SIZE_PREFIX_BYTES)
  const reply = await new Promise<Buffer>((resolve, reject) => {
    const fail = (reason: string): void => reject(new Error(reason))
    const ignore = (): void => undefined
    const connection = {
      remoteAddress: client.remoteAddress,
      isClosed: false,
      fail,
      onClose: ignore,
      offClose: ignore,
      throttle: ignore,
    }
    const outcome = broker.processor.process(
      frame,
      connection,
      client.listener,
      (buffers, held) => {
        resolve(Buffer.concat(withoutRegions(buffers ?? [])))
        releaseAll(held)
      },
      client,
    )
    if (typeof outcome === 'string') fail(outcome)
  })
  return decodeResponse(response, version, reply.subarray(SIZE_PREFIX_BYTES))
}
