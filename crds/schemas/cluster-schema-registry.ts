import type { ClusterSchemaRegistry } from '../types/cluster-schema-registry.ts'
import { secretName } from './cluster-security.ts'
import { HTTP_URL_PATTERN } from './cluster-tiering.ts'
import { object, text } from './schema.ts'

export const clusterSchemaRegistry = object<ClusterSchemaRegistry>(
  'The schema registry that the console decodes records with. A change triggers a rolling restart; a change inside its Secrets does not.',
  {
    url: text('The URL of a Confluent-compatible API, with any path, and without credentials or a query.', {
      maxSize: 2048,
      pattern: HTTP_URL_PATTERN,
    }),
    credentialsSecretName: secretName(
      'A Secret with `username` and `password`, for HTTP Basic authentication. An http:// URL sends them unencrypted.',
    ),
    caSecretName: secretName("A Secret whose `ca.crt` verifies the registry's certificate. Default: the public CAs."),
  },
  {
    rules: [
      {
        cel: "!has(self.caSecretName) || self.url.startsWith('https:')",
        message: 'caSecretName needs an https:// url',
      },
    ],
  },
)
