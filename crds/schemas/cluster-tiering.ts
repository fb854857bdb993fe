import { CLOUDS } from '../rules/object-stores.ts'
import type { Cluster } from '../types/cluster.ts'
import { CLUSTER_ID_PATTERN } from '../types/cluster-state.ts'
import type {
  AzureContainer,
  ClusterTieredStorage,
  GcsBucket,
  ClusterS3,
  Stores,
  StoreSecrets,
} from '../types/cluster-tiering.ts'
import { secretName } from './cluster-security.ts'
import { exactlyOneOf, object, oneOf, optional, text, truth, type Rule } from './schema.ts'

export const HTTP_URL_PATTERN = /^https?:[/][/]([-\w.]+|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?([/][-\w./]*)?$/

const ARCHIVE_CLASSES = ['GLACIER', 'DEEP_ARCHIVE', 'ARCHIVE']

// No pattern admits `$`, which Kubernetes would expand in the brokers' environment.
const bucket = text('The name of an existing bucket. Immutable once a broker has written to it.', {
  minSize: 1,
  maxSize: 255,
  pattern: /^\w[-\w.]*$/,
})
const prefix = optional(
  text('A directory in the bucket, such as kafka/production. Immutable once a broker has written to it.', {
    maxSize: 512,
    pattern: /^[/]?([-\w=][-\w=.]*([/][-\w=][-\w=.]*)*[/]?)?$/,
  }),
)
const endpoint = (api: string, byDefault: string): typeof prefix =>
  optional(
    text(`The URL of ${api}, without credentials or a query. Default: ${byDefault}.`, {
      maxSize: 2048,
      pattern: HTTP_URL_PATTERN,
    }),
  )
const caSecretName = secretName("A Secret whose `ca.crt` verifies the endpoint's certificate, besides public CAs.")

/** The fields that the config file checks in the same way. */
export const STORE_FIELDS = {
  s3: {
    kmsKeyId: optional(
      text("The id, alias or ARN of the KMS key for new objects. Default: the bucket's encryption.", {
        maxSize: 2048,
        pattern: /^[-\w:/.]+$/,
      }),
    ),
    storageClass: optional(
      text('The storage class of new objects with records, such as STANDARD_IA. Not an archive class.', {
        maxSize: 64,
        pattern: /^[-\w.]+$/,
        rules: [
          {
            cel: `!(self.upperAscii() in ${JSON.stringify(ARCHIVE_CLASSES)})`,
            message: 'must not be an archive class, whose objects brokers cannot read',
            holds: (name) => !ARCHIVE_CLASSES.includes(name.toUpperCase()),
          },
        ],
      }),
    ),
  },
  gcs: {
    kmsKeyName: optional(
      text("The resource name of the Cloud KMS key for new objects. Default: the bucket's encryption.", {
        maxSize: 512,
        pattern: /^projects[/][-\w.:]+[/]locations[/][-\w]+[/]keyRings[/][-\w]+[/]cryptoKeys[/][-\w]+$/,
      }),
    ),
    storageClass: optional(
      oneOf("The storage class of new objects with records. Default: the bucket's.", [
        'STANDARD',
        'NEARLINE',
        'COLDLINE',
      ]),
    ),
  },
  azure: {
    account: text('The name of the storage account. Immutable once a broker has written to it.', {
      maxSize: 24,
      pattern: /^[a-z0-9]{3,24}$/,
    }),
    container: text('The name of an existing container. Immutable once a broker has written to it.', {
      minSize: 3,
      maxSize: 63,
      pattern: /^[a-z0-9]+(-[a-z0-9]+)*$/,
    }),
    encryptionScope: optional(
      text("The encryption scope of new blobs. Default: the container's.", {
        maxSize: 63,
        pattern: /^[A-Za-z0-9][-A-Za-z0-9]+$/,
      }),
    ),
    accessTier: optional(
      oneOf("The access tier of new blobs with records. Default: the account's.", ['Hot', 'Cool', 'Cold']),
    ),
  },
}

/** The brokers' environment has the fields in this order, so another one would restart them. */
export const CLUSTER_STORES = {
  s3: optional(
    object<ClusterS3>('An S3-compatible bucket that supports conditional writes.', {
      bucket,
      prefix,
      region: optional(
        text("The bucket's region. Default: AWS_REGION in the pod, or us-east-1.", {
          maxSize: 63,
          pattern: /^[A-Za-z0-9][-A-Za-z0-9]*$/,
        }),
      ),
      endpoint: endpoint('the S3 API', 'AWS'),
      forcePathStyle: optional(truth('Puts the bucket in the path instead of the host name. Default: false.')),
      ...STORE_FIELDS.s3,
      caSecretName,
      credentialsSecretName: secretName(
        "A Secret with `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and optionally `AWS_SESSION_TOKEN`. Default: the AWS SDK's credential chain, which includes workload identity.",
      ),
    }),
  ),
  gcs: optional(
    object<GcsBucket & StoreSecrets>('A bucket in Google Cloud Storage.', {
      bucket,
      prefix,
      endpoint: endpoint('the service', '`https://storage.googleapis.com`'),
      ...STORE_FIELDS.gcs,
      caSecretName,
      credentialsSecretName: secretName(
        "A Secret with a service account's key as `key.json`. Default: Application Default Credentials, which include workload identity.",
      ),
    }),
  ),
  azure: optional(
    object<AzureContainer & StoreSecrets>('A container in Azure Blob Storage.', {
      ...STORE_FIELDS.azure,
      prefix,
      endpoint: endpoint('the account', '`https://ACCOUNT.blob.core.windows.net`'),
      caSecretName,
      credentialsSecretName: secretName(
        "A Secret with `AZURE_STORAGE_KEY` or `AZURE_STORAGE_SAS_TOKEN`. Default: Azure's credential chain, which includes workload identity.",
      ),
    }),
  ),
}

export const oneStore = exactlyOneOf<Stores<unknown>>(...CLOUDS)

const drillRules: Rule<ClusterTieredStorage>[] = [
  {
    cel: '!has(self.drillFrom) || !has(self.restoreFrom)',
    message: 'set only one of restoreFrom and drillFrom',
    holds: ({ drillFrom, restoreFrom }) => drillFrom === undefined || restoreFrom === undefined,
  },
  {
    cel: 'has(self.drillFrom) == has(oldSelf.drillFrom)',
    message: 'drillFrom cannot be added or removed: a drill and a real restore each need a new Cluster',
    allows: (before, after) => (before.drillFrom === undefined) === (after.drillFrom === undefined),
  },
]

export const clusterTieredStorage = object<ClusterTieredStorage>(
  'Where topics with `remote.storage.enable` keep their older records. Cannot be removed once a broker has written to the bucket.',
  {
    ...CLUSTER_STORES,
    restoreFrom: optional(
      text(
        'The id of a lost cluster to restore from the bucket. It acts only on empty volumes, and fences that cluster.',
        { maxSize: 64, pattern: CLUSTER_ID_PATTERN },
      ),
    ),
    drillFrom: optional(
      text('Like `restoreFrom`, but fences nothing and never writes to the bucket. Cannot be added or removed later.', {
        maxSize: 64,
        pattern: CLUSTER_ID_PATTERN,
      }),
    ),
  },
  { rules: [oneStore, ...drillRules] },
)

const LOCATION_FIELDS = [
  's3.?bucket',
  's3.?prefix',
  'gcs.?bucket',
  'gcs.?prefix',
  'azure.?account',
  'azure.?container',
  'azure.?prefix',
]
const locationOf = (object: string): string =>
  `[${LOCATION_FIELDS.map((field) => `${object}.spec.?tieredStorage.?${field}.orValue('')`).join(', ')}]`

/** Until then, a misspelt bucket can be corrected. */
export const fixedBucket: Rule<Cluster> = {
  cel: `!oldSelf.?status.?tieredStorageInUse.orValue(false) || !has(oldSelf.spec.tieredStorage) || ${locationOf('self')} == ${locationOf('oldSelf')}`,
  message:
    'brokers have written to the bucket: spec.tieredStorage cannot be removed, and its bucket and prefix are immutable, as are an account and container',
}
