import { type AwsSettings, integerOf } from './aws-settings.ts';
import { INSTANCE_CREDENTIALS } from './clouds.ts';
import type { S3ClientConfig } from './libraries/aws.ts';

type AwsCredentials = NonNullable<S3ClientConfig['credentials']>;

/**
 * Finds AWS credentials. The SDK's default chain probes the EC2 metadata address whenever it finds nothing else, so
 * this function uses its own order:
 * 1. Keys in the environment.
 * 2. A web identity in the environment.
 * 3. The AWS profile.
 * 4. A metadata service, but only if an environment variable enables one.
 * @param clientConfig configures the STS and SSO clients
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
    const { fromTokenFile } = await import('./libraries/aws.ts');
    const durationSeconds = integerOf('PERDURE_AWS_SESSION_SECONDS', env.PERDURE_AWS_SESSION_SECONDS, 900, 43_200);
    return fromTokenFile({
      clientConfig,
      roleSessionName: env.AWS_ROLE_SESSION_NAME || 'perdure',
      ...(durationSeconds && { durationSeconds }),
    });
  }
  const asksForMetadata =
    env.AWS_CONTAINER_CREDENTIALS_FULL_URI ||
    env.AWS_CONTAINER_CREDENTIALS_RELATIVE_URI ||
    env.AWS_EC2_METADATA_DISABLED === 'false' ||
    env[INSTANCE_CREDENTIALS] === 'true';
  if (asksForMetadata) return (await import('./libraries/aws.ts')).defaultProvider({ clientConfig });
  return (await import('./libraries/aws.ts')).fromIni({ clientConfig });
}
