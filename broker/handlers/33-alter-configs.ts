/** AlterConfigs, versions 0 to 2: replaces all configs that topics, brokers and groups have set. */
import { alterConfigsApi } from '../protocol/messages/33-alter-configs.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { replacement } from '../admin/config-changes.ts'

export function alterConfigsHandler(broker: BrokerContext): ApiHandler {
  return defineApi(alterConfigsApi, {
    handle: async (request) => ({
      responses: await broker.configAdmin.alter(request.resources, request.validateOnly, ({ configs }) =>
        replacement(configs),
      ),
    }),
    errorResponse: (request, errorCode, errorMessage) => ({
      responses: request.resources.map(({ resourceType, resourceName }) => ({
        resourceType,
        resourceName,
        errorCode,
        errorMessage,
      })),
    }),
  })
}
