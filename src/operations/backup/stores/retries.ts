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

export const attemptsFor = (hasAnswered: boolean): number => (hasAnswered ? ATTEMPTS : ATTEMPTS_BEFORE_ANY_ANSWER);

export const isTransientStatus = (status: number): boolean => [408, 429, 500, 502, 503, 504].includes(status);

/** What an error of a cloud's client means. */
export interface Failure {
  /** Undefined if there was no response. */
  readonly status: number | undefined;
  readonly message: string;
  /** Default: true without a response, and otherwise as the status says. */
  readonly isTransient?: boolean | undefined;
  /** The class of the error to throw. */
  readonly kind?: (new (message: string, options: ErrorOptions) => Error) | undefined;
}

export type Call = <T>(key: string, request: () => Promise<T>, signal?: AbortSignal) => Promise<T>;

/** Returns a function that repeats a request after transient errors, and adds the object's address to the last error. */
export function retriedCalls(address: string, clock: Clock, interpret: (error: Error) => Failure): Call {
  let hasAnswered = false;
  return async (key, request, signal) => {
    for (let failures = 1; ; failures++)
      try {
        const result = await request();
        hasAnswered = true;
        return result;
      } catch (cause) {
        const {
          status,
          message,
          kind = Error,
          isTransient = status === undefined || isTransientStatus(status),
        } = interpret(cause as Error);
        hasAnswered ||= status !== undefined;
        if (!isTransient || signal?.aborted || failures >= attemptsFor(hasAnswered))
          throw new kind(`${address}/${key}: ${message}`, { cause });
        await pauseAfter(clock, failures);
      }
  };
}
