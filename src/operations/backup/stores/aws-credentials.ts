import type { S3ClientConfig } from '@aws-sdk/client-s3';
import type { AwsSettings } from './aws-settings.ts';

type AwsCredentials = NonNullable<S3ClientConfig['credentials']>;

/**
 * Looks for credentials in this order: keys in the environment, a web identity in the environment, the AWS profile, and
 * a metadata service if an environment variable enables one. This replaces the SDK's default chain, which would probe
 * the EC2 metadata address whenever it finds nothing else. `clientConfig` configures the STS and SSO clients.
 */
export async function awsCredentials({ env }: AwsSettings, clientConfig: object): Promise<AwsCredentials> {
  const {
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
    AWS_SESSION_TOKEN: sessionToken,
  } = env;
  if (accessKeyId && secretAccessKey)
    return { accessKeyId, secretAccessKey, ...(sessionToken ? { sessionToken } : {}) };
  if (env.AWS_ROLE_ARN && env.AWS_WEB_IDENTITY_TOKEN_FILE) {
    const { fromTokenFile } = await import('@aws-sdk/credential-provider-web-identity');
    return fromTokenFile({ clientConfig, roleSessionName: env.AWS_ROLE_SESSION_NAME || 'perdure' });
  }
  const asksForMetadata =
    env.AWS_CONTAINER_CREDENTIALS_FULL_URI ||
    env.AWS_CONTAINER_CREDENTIALS_RELATIVE_URI ||
    env.AWS_EC2_METADATA_DISABLED === 'false';
  if (asksForMetadata) return (await import('@aws-sdk/credential-provider-node')).defaultProvider({ clientConfig });
  return (await import('@aws-sdk/credential-provider-ini')).fromIni({ clientConfig });
}
