// Sends requests to Google's JSON APIs. Uploads use the same requests as pods do, so there is one path to keep correct.
import { type Agent, type IncomingMessage, request as plainRequest } from 'node:http';
import { request as secureRequest } from 'node:https';
import { text } from 'node:stream/consumers';
import { parsedObject } from '../../../../base/json.ts';
import { isAccepted, type SignedRequest } from '../../direct/protocol.ts';
import { ObjectExists } from '../bucket.ts';
import type { Failure } from '../retries.ts';
import { AccessDenied, LOCKED_IN_GCS, ObjectLocked, ObjectMissing } from '../store.ts';

export interface Request extends SignedRequest {
  readonly method?: string;
  readonly body?: Buffer | string;
  readonly signal?: AbortSignal;
}

interface ErrorBody {
  readonly error?: { readonly message?: string };
  readonly error_description?: string;
}

export async function send(agent: Agent, request: Request): Promise<IncomingMessage> {
  const { url, method, headers, body, signal } = request;
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const start = url.startsWith('https:') ? secureRequest : plainRequest;
    start(url, { agent, method, headers, signal }, resolve).on('error', reject).end(body);
  });
  const { statusCode: status = 0 } = response;
  if (isAccepted(request, status, response.headers.range)) return response;
  const answer = await text(response);
  const parsed = parsedObject<ErrorBody>(answer);
  const reason = parsed?.error?.message ?? parsed?.error_description ?? answer.trim().slice(0, 300);
  throw Object.assign(new Error([`HTTP ${status}`, reason].filter(Boolean).join(': ')), { status });
}

export function interpret({
  status,
  code = '',
  message,
}: Error & { readonly status?: number; readonly code?: string }): Failure {
  const kinds: Record<number, Failure['kind']> = {
    403: LOCKED_IN_GCS.test(message) ? ObjectLocked : AccessDenied,
    404: ObjectMissing,
    412: ObjectExists,
  };
  // An upload answers 308 with a shorter range if it has kept only some of a part.
  const isTransient = status === 308 || (status === 400 && /MD5/.test(message)) || undefined;
  return { status, message: message || code, kind: kinds[status ?? 0], isTransient };
}
