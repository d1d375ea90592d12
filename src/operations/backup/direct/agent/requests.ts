import { type IncomingHttpHeaders, type IncomingMessage, request as plainRequest } from 'node:http';
import { Agent, request as secureRequest } from 'node:https';
import { pipeline } from 'node:stream/promises';
import { foregroundClock } from '../../../../base/clock.ts';
import { isTransientStatus, pauseAfter } from '../../stores/retries.ts';
import { isAccepted, type SignedRequest } from '../protocol.ts';
import { clientOptions } from './one-time-key.ts';

const STALL_MS = 60_000;
/** The pauses between this many attempts add up to between 2.5 and 5 minutes. */
const ATTEMPTS = 21;
const MAX_RESPONSE_BYTES = 16 * 1024 * 1024;
/** S3 and Azure report these with status 400 or 403, but another attempt can succeed. */
const TRANSIENT = ['BadDigest', 'ExpiredToken', 'IncompleteBody', 'Md5Mismatch', 'RequestTimeout'];

/** The data could not be sent or fetched. This says nothing about the data itself. */
export class RequestFailed extends Error {}
class Refused extends RequestFailed {}

export interface Body {
  readonly bytes: number;
  read(): Iterable<Buffer> | AsyncIterable<Buffer>;
}

interface Response {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly chunks: readonly Buffer[];
}

const agents = new Map<string | undefined, Agent>();

function agentFor({ key, ca }: SignedRequest): Agent {
  if (!agents.has(key ?? ca))
    agents.set(key ?? ca, new Agent({ keepAlive: true, ...(key ? clientOptions(key) : { ca }) }));
  return agents.get(key ?? ca)!;
}

async function responseOf(signed: SignedRequest, incoming: IncomingMessage): Promise<Response> {
  const { statusCode: status = 0, headers } = incoming;
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of incoming) {
    bytes += chunk.length;
    if (bytes > MAX_RESPONSE_BYTES) throw new Refused('the store does not serve ranges');
    chunks.push(chunk);
  }
  if (isAccepted(signed, status, headers.range)) return { status, headers, chunks };
  const field = (name: string): string => new RegExp(`<${name}>([^<]{0,300})`).exec(String(chunks[0]))?.[1] ?? '';
  // GCS answers 308 with a shorter range if it has kept only some of a part.
  const isTransient = status === 308 || isTransientStatus(status) || TRANSIENT.includes(field('Code'));
  const message = [
    `HTTP ${status}`,
    field('Code'),
    field('Message') || /"message": *"([^"]{0,300})/.exec(String(chunks[0]))?.[1],
  ]
    .filter(Boolean)
    .join(': ');
  throw isTransient ? new Error(message) : new Refused(message);
}

export function send(method: string, signed: SignedRequest, body?: Body, timeout = STALL_MS): Promise<Response> {
  const { url } = signed;
  const options = { method, timeout, headers: { ...signed.headers, ...(body && { 'content-length': body.bytes }) } };
  return new Promise((resolve, reject) => {
    const request = url.startsWith('https:')
      ? secureRequest(url, { ...options, agent: agentFor(signed) })
      : plainRequest(url, options);
    request.on('timeout', () => request.destroy(new Error(`no response for ${timeout / 1000} s`)));
    request.on('response', (incoming) => resolve(responseOf(signed, incoming))).on('error', reject);
    if (body === undefined) request.end();
    else pipeline(body.read(), request).catch(reject);
  });
}

/** The last error of each request that is being repeated. */
const failing = new Map<unknown, string>();

export const failureBeingRetried = (): string | undefined => [...failing.values()].at(-1);

/** @throws RequestFailed */
export async function retrying<T>(attempt: () => Promise<T>): Promise<T> {
  try {
    for (let failures = 1; ; failures++)
      try {
        return await attempt();
      } catch (error) {
        const { message } = error as Error;
        if (error instanceof Refused || failures === ATTEMPTS) throw new RequestFailed(message);
        failing.set(attempt, message);
        await pauseAfter(foregroundClock, failures);
      }
  } finally {
    failing.delete(attempt);
  }
}
