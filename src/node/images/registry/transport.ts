import { type Clock, sleep } from '../../../base/clock.ts';

/** A failed registry request. `kind` classifies the cause. */
export class RegistryError extends Error {
  readonly kind: 'unauthorized' | 'missing' | 'rate-limit' | 'other';
  constructor(message: string, kind: RegistryError['kind'] = 'other', options?: ErrorOptions) {
    super(message, options);
    this.name = 'RegistryError';
    this.kind = kind;
  }
}

const ATTEMPTS = 4;
const FIRST_PAUSE_MS = 500;
/**
 * The longest wait before a retry. If a registry asks for a longer wait, the request fails and is retried with the
 * pod's next pull attempt.
 */
const LONGEST_PAUSE_MS = 60_000;
export const SILENCE_MS = 60_000;
/**
 * The slowest upload rate that is tolerated. A registry responds only after an upload ends, so the timeout is extended
 * by the time that the upload would take at this rate.
 */
const SLOWEST_BYTES_PER_MS = 50;

/** Parses a Retry-After header (RFC 9110, section 10.2.3), which holds seconds or a date, into milliseconds. */
export function retryAfter(header: string | null, now: number): number | null {
  if (header === null) return null;
  const ms = /^\d+$/.test(header) ? Number(header) * 1000 : Date.parse(header) - now;
  return Number.isNaN(ms) ? null : Math.max(0, ms);
}

/** Turns a network error into a message with advice. */
function explainNetwork(error: unknown, url: string): RegistryError {
  const { host } = new URL(url);
  const cause = ((error as Error).cause ?? error) as NodeJS.ErrnoException;
  const code = cause.code ?? '';
  // If several addresses were tried, the AggregateError has one error for each and no message of its own.
  const attempts: readonly Error[] = cause instanceof AggregateError ? cause.errors : [cause];
  const messages = attempts.map((one) => one.message || String(one)).join('; ');
  if (/WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG|HTTP_REQUEST/.test(`${code} ${messages}`))
    return new RegistryError(
      `${host} does not support TLS. To use plain HTTP, add this to images.yaml: registries: {"${host}": {http: true}}`,
    );
  if (/CERT|SELF_SIGNED|UNABLE_TO_|TLS/.test(code))
    return new RegistryError(
      `tls: failed to verify certificate of ${host}: ${messages}. For a private CA, start Perdure with NODE_EXTRA_CA_CERTS`,
    );
  return new RegistryError(`${host} could not be reached: ${messages}`, 'other', { cause: error });
}

/** Sends a request whose response must start within a minute. Retries network errors, 429 and 5xx with backoff. */
export async function request(clock: Clock, url: string, init: RequestInit): Promise<Response> {
  for (let attempt = 1; ; attempt++) {
    const abort = new AbortController();
    const uploadMs = Buffer.isBuffer(init.body) ? init.body.length / SLOWEST_BYTES_PER_MS : 0;
    const timer = clock.setTimer(SILENCE_MS + uploadMs, () => abort.abort(new Error('no response within a minute')));
    let pause = FIRST_PAUSE_MS * 2 ** (attempt - 1);
    try {
      const answer = await fetch(url, { ...init, signal: abort.signal });
      const busy = answer.status === 429 || answer.status >= 500;
      if (!busy || attempt === ATTEMPTS) return answer;
      pause = Math.max(pause, retryAfter(answer.headers.get('retry-after'), clock.now()) ?? 0);
      if (pause > LONGEST_PAUSE_MS) return answer;
      await answer.body?.cancel();
    } catch (error) {
      const why = explainNetwork(error, url);
      if (attempt === ATTEMPTS || why.cause === undefined) throw why;
    } finally {
      timer.cancel();
    }
    await sleep(clock, pause);
  }
}
