import type { S3ClientConfig } from '@aws-sdk/client-s3';
import { type Clock, sleep } from '../../../base/clock.ts';
import { systemRandom } from '../../../base/random.ts';

/** The number of attempts for a request. The pauses between the attempts add up to between 43 and 85 s. */
const ATTEMPTS = 10;
/**
 * Fewer attempts are made if the endpoint has never answered, because a wrong address is then more likely than a busy
 * server.
 */
const ATTEMPTS_BEFORE_ANY_ANSWER = 5;
const FIRST_PAUSE_MS = 400;
const LONGEST_PAUSE_MS = 20_000;

export function pauseAfter(clock: Clock, failures: number): Promise<void> {
  return sleep(
    clock,
    Math.min(FIRST_PAUSE_MS * 2 ** (failures - 1), LONGEST_PAUSE_MS) * (0.5 + systemRandom.float() / 2),
  );
}

export const statusOf = (error: unknown): number | undefined =>
  (error as { readonly $metadata?: { readonly httpStatusCode?: number } } | undefined)?.$metadata?.httpStatusCode;

export const isNotImplemented = (error: Error | undefined): boolean =>
  error?.name === 'NotImplemented' || statusOf(error) === 501;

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
      const attempts = maxAttempts ?? (hasAnswered ? ATTEMPTS : ATTEMPTS_BEFORE_ANY_ANSWER);
      // Retry BadDigest even though it is a client error, because it means that the request body was corrupted in
      // transit.
      const isRefused = errorType === 'CLIENT_ERROR' && error?.name !== 'BadDigest';
      if (failures >= attempts || isRefused || isNotImplemented(error)) throw error;
      await pauseAfter(clock, failures);
      return tokenAfter(failures);
    },
    recordSuccess() {
      hasAnswered = true;
    },
  };
}
