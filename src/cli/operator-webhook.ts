import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { Review } from '../operations/policy/index.ts';
import { type Status, StatusError } from '../schema/status.ts';
import { type KeysOptions, keepKeys, WEBHOOK } from './operator-keys.ts';
import { UserError } from './output.ts';

/** What an API server takes at most, twice: the object as it was and as it is to be. */
const MAX_BODY = 2 * 3 * 2 ** 20;
const USUAL_TIMEOUT_SECONDS = 10;
/** Of the time that the API server waits; the rest is for the way here and back. */
const SHARE_OF_TIMEOUT = 0.8;
/** Longer than an API server keeps an idle connection (90 s): a review sent into one that we just close would pass unjudged. */
const IDLE_MS = 120_000;

interface WebhookOptions extends KeysOptions {
  readonly port: number;
  readonly hasPolicy: (namespace: string, set: string) => boolean;
  readonly answer: (review: Review) => Promise<object>;
}

async function reviewOf(request: IncomingMessage): Promise<Review> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > MAX_BODY) throw new Error(`a review of more than ${MAX_BODY} bytes`);
    chunks.push(chunk);
  }
  const review = JSON.parse(Buffer.concat(chunks).toString()) as Review | null;
  if (review?.request?.resource === undefined) throw new Error('this is no AdmissionReview');
  return review;
}

/** The set that a review may be about. When a collection is deleted, only the object has a name. */
function setOf({ request: { resource, name, oldObject } }: Review): string {
  return resource.resource === 'pods' ? (oldObject?.metadata.name ?? name).replace(/-\d+$/, '') : name;
}

const replyTo = ({ apiVersion, kind, request }: Review, status?: Status): object => ({
  ...{ apiVersion, kind },
  response: { uid: request.uid, allowed: status === undefined, status },
});

/** An API server takes a failure or silence for a yes (`failurePolicy: Ignore`), so what cannot be judged in time is refused. */
async function judged(request: IncomingMessage, { clock, hasPolicy, answer, tell }: WebhookOptions): Promise<object> {
  const review = await reviewOf(request);
  const { namespace } = review.request;
  const set = setOf(review);
  if (!hasPolicy(namespace, set)) return replyTo(review);
  const seconds = Number(/[?&]timeout=(\d+)s/.exec(request.url ?? '')?.[1] ?? USUAL_TIMEOUT_SECONDS);
  return new Promise<object>((resolve, reject) => {
    const late = (): void => reject(new Error('its members or the API server did not answer in time'));
    const timer = clock.setTimer(seconds * 1000 * SHARE_OF_TIMEOUT, late);
    answer(review)
      .then(resolve, reject)
      .finally(() => timer.cancel());
  }).catch(({ message }: Error) => {
    const why = `the DataPolicy ${namespace}/${set} cannot tell whether this is safe: ${message}`;
    tell(`webhook: ${why}`);
    // The code at which `kubectl drain` tries again.
    return replyTo(review, new StatusError(429, 'TooManyRequests', `${why}. Try again`).status);
  });
}

/** Serves the cluster's webhook `perdure-operator`. Returns what ends it, once the reviews under way are answered. */
export async function serveWebhook(options: WebhookOptions): Promise<() => Promise<void>> {
  const { port, tell } = options;
  const underWay = new Set<Promise<unknown>>();
  const server = createServer({ keepAliveTimeout: IDLE_MS }, (request, response) => {
    const over: Promise<unknown> = new Promise((resolve) => response.once('close', resolve)).then(() =>
      underWay.delete(over),
    );
    underWay.add(over);
    judged(request, options).then(
      (reply) => response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(reply)),
      ({ message }: Error) => response.writeHead(400, { 'content-type': 'text/plain' }).end(message),
    );
  });
  // Before it listens, and so is Ready.
  const endKeys = await keepKeys(options, ({ certificate, key }) =>
    server.setSecureContext({ cert: certificate, key }),
  );
  await once(server.listen(port), 'listening').catch(({ message }: Error) => {
    endKeys();
    throw new UserError(`cannot answer the webhook on port ${port}: ${message}`);
  });
  tell(`answers the webhook ${WEBHOOK} on port ${(server.address() as AddressInfo).port}`);
  return async () => {
    endKeys();
    server.close();
    while (underWay.size > 0) await Promise.all(underWay);
    server.closeAllConnections();
  };
}
