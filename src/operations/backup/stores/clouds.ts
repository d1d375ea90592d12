// The addresses and environment variables of each cloud's object store. This file loads no vendor library.

export type Cloud = 's3' | 'azure' | 'gcs';

export const SCHEMES: Readonly<Record<Cloud, string>> = { s3: 's3://', azure: 'az://', gcs: 'gs://' };

/** The forms of a bucket's address, for help texts and errors. */
export const BUCKET_FORMS = 's3://BUCKET/PREFIX, az://CONTAINER/PREFIX, gs://BUCKET/PREFIX';

/** Undefined for a directory, a claim or a restic repository. */
export const cloudOf = (address: string): Cloud | undefined =>
  (Object.keys(SCHEMES) as Cloud[]).find((cloud) => address.startsWith(SCHEMES[cloud]));

/** If this variable is `true`, credentials may come from the cloud's metadata service. */
export const INSTANCE_CREDENTIALS = 'PERDURE_INSTANCE_CREDENTIALS';

interface CloudVariables {
  /** Not secret, and needed with any identity. */
  readonly settings: readonly string[];
  /** Keys and tokens, and the IDs that belong to them. */
  readonly credentials: readonly string[];
  /** Names a PEM file with the CAs of the store's endpoint. */
  readonly caFile: string;
  /** Each names a file with credentials, which can be copied to a pod. */
  readonly credentialFiles: readonly string[];
  /** Each names a short-lived token that the platform renews. A copy would soon expire. */
  readonly tokenFiles: readonly string[];
}

export const CLOUD_VARIABLES: Readonly<Record<Cloud, CloudVariables>> = {
  s3: {
    settings: [
      'AWS_REGION',
      'AWS_ENDPOINT_URL',
      'PERDURE_S3_ADDRESSING',
      'PERDURE_S3_ENCRYPTION',
      'PERDURE_S3_KMS_KEY',
      'PERDURE_S3_PART_MIB',
      INSTANCE_CREDENTIALS,
    ],
    credentials: ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_SESSION_TOKEN'],
    caFile: 'AWS_CA_BUNDLE',
    credentialFiles: [],
    tokenFiles: ['AWS_WEB_IDENTITY_TOKEN_FILE'],
  },
  azure: {
    settings: ['AZURE_STORAGE_ACCOUNT', 'AZURE_STORAGE_SERVICE_ENDPOINT', 'AZURE_AUTHORITY_HOST', INSTANCE_CREDENTIALS],
    credentials: [
      'AZURE_STORAGE_CONNECTION_STRING',
      'AZURE_STORAGE_KEY',
      'AZURE_STORAGE_SAS_TOKEN',
      'AZURE_TENANT_ID',
      'AZURE_CLIENT_ID',
      'AZURE_CLIENT_SECRET',
    ],
    caFile: 'PERDURE_CA_BUNDLE',
    credentialFiles: [],
    tokenFiles: ['AZURE_FEDERATED_TOKEN_FILE'],
  },
  gcs: {
    settings: ['PERDURE_GCS_ENDPOINT', 'PERDURE_GCS_STS_ENDPOINT', INSTANCE_CREDENTIALS],
    credentials: ['GOOGLE_ACCESS_TOKEN'],
    caFile: 'PERDURE_CA_BUNDLE',
    credentialFiles: ['GOOGLE_APPLICATION_CREDENTIALS'],
    tokenFiles: [],
  },
};
