import type { Clock } from '../../../../base/clock.ts';
import type { S3ClientConfig } from '../libraries/aws.ts';
import { attemptsFor, pauseAfter } from '../retries.ts';

const statusOf = (error: unknown): number | undefined =>
  (error as { readonly $metadata?: { readonly httpStatusCode?: number } } | undefined)?.$metadata?.httpStatusCode;

export const isNotImplemented = (error: Error | undefined): boolean =>
  error?.name === 'NotImplemented' || statusOf(error) === 501;

/** A server may close a pooled connection without notice, as MinIO does after it has refused a write. */
const isClosedConnection = (error: NodeJS.ErrnoException | undefined): boolean =>
  error?.code === 'ECONNRESET' || error?.code === 'EPIPE';

const tokenAfter = (failures: number) => ({ getRetryCount: () => failures, getRetryDelay: () => 0 });

/**
 * Retries the errors that the SDK considers transient. The SDK's own strategy gives up within seconds, which is too
 * early for a long upload.
 */
export function retryStrategy(
  clock: Clock,
  maxAttempts: number | undefined,
): NonNullable<S3ClientConfig['retryStrategy']> {
  let hasAnswered = false;
  return {
    acquireInitialRetryToken: async () => tokenAfter(0),
    async refreshRetryTokenForRetry(token, { errorType, error }) {
      const failures = token.getRetryCount() + 1;
      hasAnswered ||= statusOf(error) !== undefined;
      const attempts = maxAttempts ?? attemptsFor(hasAnswered);
      // Retry BadDigest even though it is a client error, because it means that the request body was corrupted in
      // transit.
      const isRefused = errorType === 'CLIENT_ERROR' && error?.name !== 'BadDigest';
      if (failures >= attempts || isRefused || isNotImplemented(error)) throw error;
      if (failures > 1 || !isClosedConnection(error)) await pauseAfter(clock, failures);
      return tokenAfter(failures);
    },
    recordSuccess() {
      hasAnswered = true;
    },
  };
}
