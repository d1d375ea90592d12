import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { Clock } from '../../base/clock.ts';
import { type Status, StatusError } from '../../schema/status.ts';
import { OperationError } from '../base/context.ts';
import { amendSizes } from '../growth/amend.ts';
import type { ReviewContext } from '../policy/guard.ts';
import { answerMutatingReview, DATA_POLICIES, type Review } from '../policy/index.ts';
import { isScaleDownHeld } from '../policy/orphaned.ts';
import { readPolicyOf } from '../policy/reader.ts';
import { isNewWorkload } from '../policy/review.ts';
import { CallerTokens } from './caller-token.ts';
import { readValidating, WEBHOOK } from './configuration.ts';
import type { KeysOptions } from './keys.ts';
import { isProbe, PROBE_DENIAL } from './probe.ts';
import { keepRegistered } from './registration.ts';

/** Twice the API server's request size limit, because a review holds both the old and the new object. */
const MAX_BODY = 2 * 3 * 2 ** 20;
const USUAL_TIMEOUT_SECONDS = 10;
/**
 * The fraction of the API server's webhook timeout that a review may use. The rest is reserved for the network round
 * trip.
 */
const SHARE_OF_TIMEOUT = 0.8;
/**
 * The API server closes idle connections after 90 s, and our timeout must be longer. If we closed a connection just as
 * the API server sent a review on it, the call would fail and the request would be admitted unchecked.
 */
const IDLE_MS = 120_000;
const READY_WITHIN_MS = 3000;

interface WebhookOptions extends KeysOptions {
  readonly port: number;
  /** Answers a validating review about a new workload, or a StatefulSet that has a policy. */
  readonly validate: (review: Review, context: ReviewContext) => Promise<object>;
  /** Receives the time that a validating review took, apart from querying the members. */
  readonly onReviewed?: (ms: number) => void;
  /**
   * Answers a mutating review. The caller is not authenticated, so the answer must depend only on the review itself.
   */
  readonly mutate: (review: Review) => object;
}

async function reviewOf(request: IncomingMessage): Promise<Review> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > MAX_BODY) throw new Error(`the review is larger than ${MAX_BODY} bytes`);
    chunks.push(chunk);
  }
  const review = JSON.parse(Buffer.concat(chunks).toString()) as Review | null;
  if (review?.request?.resource === undefined) throw new Error('the request is not an AdmissionReview');
  return review;
}

/**
 * The name of the StatefulSet that a review may be about. For a pod, that is the pod's name without the ordinal. The
 * pod's name comes from `oldObject` if possible, because a DeleteCollection request has no name.
 */
function setOf({ request: { resource, name, oldObject } }: Review): string {
  const own = oldObject?.metadata.name ?? name;
  return resource.resource === 'pods' ? own.replace(/-\d+$/, '') : own;
}

const replyTo = ({ apiVersion, kind, request }: Review, status?: Status): object => ({
  ...{ apiVersion, kind },
  response: { uid: request.uid, allowed: status === undefined, status },
});

function within<T>(clock: Clock, limitMs: number, answer: Promise<T>): Promise<T> {
  return new Promise<T>((resolve, reject) => {
    const timer = clock.setTimer(limitMs, () =>
      reject(new Error('its members or the API server did not respond in time')),
    );
    answer.then(resolve, reject).finally(() => timer.cancel());
  });
}

/** Denies a review with status 429, which makes `kubectl drain` retry the eviction. */
const retryLater = (review: Review, message: string): object =>
  replyTo(review, new StatusError(429, 'TooManyRequests', `${message}. Try again`).status);

/**
 * Answers a validating review, and denies it if no decision is reached in time. The denial must be explicit, because
 * `failurePolicy: Ignore` admits a request after an error or a timeout.
 */
function validated(review: Review, url: string, callers: CallerTokens, options: WebhookOptions): Promise<object> {
  const { namespace } = review.request;
  const set = setOf(review);
  const startedAt = options.clock.monotonic();
  const decide = async (): Promise<object> => {
    if (!(await callers.accepts(url))) return retryLater(review, 'the operator could not authenticate this review');
    if (isProbe(review)) return replyTo(review, PROBE_DENIAL);
    if (isNewWorkload(review)) return options.validate(review, {});
    // Read the policy directly, because a cache with a stalled watch would miss a new policy.
    const policy = await readPolicyOf(options.client, namespace, set);
    let queryMs = 0;
    const onQuery = (ms: number): void => {
      queryMs += ms;
    };
    const isGuarded = policy !== null || (await isScaleDownHeld(options.client, namespace, set));
    const reply = isGuarded ? await options.validate(review, { ...(policy && { policy }), onQuery }) : replyTo(review);
    options.onReviewed?.(options.clock.monotonic() - startedAt - queryMs);
    return reply;
  };
  const seconds = Number(/[?&]timeout=(\d+)s/.exec(url)?.[1] ?? USUAL_TIMEOUT_SECONDS);
  return within(options.clock, seconds * 1000 * SHARE_OF_TIMEOUT, decide()).catch(({ message }: Error) => {
    const why = `the operator cannot tell whether this is safe for ${namespace}/${set}: ${message}`;
    options.log(`webhook: ${why}`);
    return retryLater(review, why);
  });
}

async function answerTo(request: IncomingMessage, callers: CallerTokens, options: WebhookOptions): Promise<object> {
  const { url = '' } = request;
  const [path] = url.split('?');
  // Liveness ignores the API server, because a restart does not help against its outage.
  if (path === '/livez') return {};
  // Fail the readiness probe if this replica cannot reach the API server. Such a replica denies every review, so the
  // Service should stop routing to it.
  if (path === '/readyz') {
    const reachable = options.client.list(DATA_POLICIES, { limit: 1 });
    await within(options.clock, READY_WITHIN_MS, reachable).catch(() => {
      throw new Error('the API server is not reachable');
    });
    return {};
  }
  const review = await reviewOf(request);
  if (path === '/resize') return answerMutatingReview(review, { amend: amendSizes });
  return path === '/mutate' ? options.mutate(review) : validated(review, url, callers, options);
}

/** Serves the cluster's webhook `perdure-operator`. Returns a stop function, which lets reviews in flight finish. */
export async function serveWebhook(options: WebhookOptions): Promise<() => Promise<void>> {
  const { client, clock, port, log } = options;
  const callers = new CallerTokens(clock, () => within(clock, READY_WITHIN_MS, readValidating(client)));
  const underWay = new Set<Promise<unknown>>();
  const server = createServer({ keepAliveTimeout: IDLE_MS }, (request, response) => {
    const over: Promise<unknown> = new Promise((resolve) => response.once('close', resolve)).then(() =>
      underWay.delete(over),
    );
    underWay.add(over);
    answerTo(request, callers, options).then(
      (reply) => response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(reply)),
      ({ message }: Error) => response.writeHead(400, { 'content-type': 'text/plain' }).end(message),
    );
  });
  // Set up the certificate and webhook configurations first, because the pod becomes Ready once the server listens.
  const stopRegistration = await keepRegistered({
    ...options,
    useKeys: ({ certificate, key }) => server.setSecureContext({ cert: certificate, key }),
    useConfiguration: (configuration) => callers.learn(configuration),
  });
  await once(server.listen(port), 'listening').catch(({ message }: Error) => {
    stopRegistration();
    throw new OperationError(`cannot serve the webhook on port ${port}: ${message}`);
  });
  log(`serving webhook ${WEBHOOK} on port ${(server.address() as AddressInfo).port}`);
  return async () => {
    stopRegistration();
    server.close();
    while (underWay.size > 0) await Promise.all(underWay);
    server.closeAllConnections();
  };
}
