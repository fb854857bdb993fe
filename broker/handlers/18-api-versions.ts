/** ApiVersions, versions 0 to 4: exactly what works here (KIP-35, KIP-511), and the feature levels (KIP-584). */
import { ErrorCode } from '../protocol/error-codes.ts'
import { apiVersionsApi, type ApiVersionsResponseInput } from '../protocol/messages/18-api-versions.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { finalizableFeatures, SUPPORTED_FEATURES } from '../../crds/rules/features.ts'
import type { FinalizedFeatures } from '../lifecycle/finalized-features.ts'

/** KIP-511: letters, digits, dots and dashes, with a letter or digit at both ends. */
const SOFTWARE_NAME = /^[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?$/

/** Always in force, and not stored. Tools infer a Kafka release from `metadata.version`: 25 is 4.0-IV3. */
const FIXED_FEATURES = { 'group.version': 1, 'metadata.version': 25 }

const FEATURE_RANGES = Object.entries({ ...FIXED_FEATURES, ...SUPPORTED_FEATURES }).map(([name, maxVersion]) => ({
  name,
  minVersion: name === 'metadata.version' ? maxVersion : 0,
  maxVersion,
}))

const ALWAYS_LISTED = { ...FIXED_FEATURES, ...finalizableFeatures() }

/** `handlers`: all of the broker, this one included; called at each request. */
export function apiVersionsHandler(
  handlers: () => readonly ApiHandler[],
  features: Pick<FinalizedFeatures, 'levels' | 'epoch'>,
): ApiHandler {
  const answer = (errorCode: ErrorCode): ApiVersionsResponseInput => ({
    errorCode,
    apiKeys: handlers().map(({ apiKey, minVersion, maxVersion }) => ({ apiKey, minVersion, maxVersion })),
  })
  return defineApi(apiVersionsApi, {
    handle: (request, { apiVersion }) => {
      const isNamed =
        SOFTWARE_NAME.test(request.clientSoftwareName) && SOFTWARE_NAME.test(request.clientSoftwareVersion)
      if (apiVersion >= 3 && !isNamed) return { errorCode: ErrorCode.INVALID_REQUEST }
      return {
        ...answer(ErrorCode.NONE),
        // Clients before version 4 reject a range that starts at 0.
        supportedFeatures: FEATURE_RANGES.filter(
          ({ name, minVersion }) =>
            (apiVersion >= 4 || minVersion > 0) && (name in ALWAYS_LISTED || name in features.levels),
        ),
        finalizedFeaturesEpoch: features.epoch,
        finalizedFeatures: Object.entries({ ...FIXED_FEATURES, ...features.levels }).map(([name, level]) => ({
          name,
          minVersionLevel: level,
          maxVersionLevel: level,
        })),
      }
    },
    errorResponse: (_request, error) => answer(error),
  })
}
