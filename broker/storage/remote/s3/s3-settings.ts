export interface S3Settings {
  readonly bucket: string
  /** A directory in the bucket; slashes at either end are ignored. */
  readonly prefix?: string
  /** Default: AWS_REGION, AWS_DEFAULT_REGION or us-east-1. */
  readonly region?: string
  /** Default: AWS. */
  readonly endpoint?: string
  readonly forcePathStyle?: boolean
  /** PEM certificates to trust besides the default ones. Reread when it changes. */
  readonly caFile?: string
  /**
   * Holds the files AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and optionally AWS_SESSION_TOKEN, which are reread when they
   * change. Default: the SDK's credential chain.
   */
  readonly credentialsDir?: string
}
