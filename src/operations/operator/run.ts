import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { type Clock, systemClock } from '../../base/clock.ts';
import { Histogram, type MetricsText } from '../../base/prometheus.ts';
import type { Client } from '../../client/client.ts';
import { EventBroadcaster } from '../../client/events.ts';
import type { PodExec, PodLogs } from '../../client/exec.ts';
import { LeaderElection } from '../../client/leader-election.ts';
import { isStatus } from '../../schema/status.ts';
import { OperationError, type Progress } from '../base/context.ts';
import { requireCurrentCrds } from '../crds/outdated.ts';
import { controllerTransport, memberTransport } from '../members/index.ts';
import { answerMutatingReview, answerReview, DATA_POLICIES, Guard } from '../policy/index.ts';
import { serveMetrics } from './metrics-server.ts';
import { startTerm } from './term.ts';
import { serveWebhook } from './webhook-server.ts';

const LEASE = 'perdure-operator';
/** Shorter than is usual, because a database's failover waits for it if both leaders were on one node. */
const LEASE_TIMES = { leaseMs: 12_000, renewDeadlineMs: 9000 };
const REVIEW_SECONDS = [0.005, 0.01, 0.015, 0.02, 0.03, 0.04, 0.05, 0.075, 0.1, 0.15, 0.25, 0.5, 1, 2.5, 10];

export interface OperatorOptions {
  /** Members are queried through this client too, over `pods/exec` and `pods/proxy`. */
  readonly client: Client & PodExec & Partial<PodLogs>;
  readonly clock?: Clock;
  /** Stops the operator. */
  readonly signal: AbortSignal;
  /** The namespace of the Lease and of the webhook's Secret. */
  readonly namespace: string;
  /**
   * Receives the operator's log messages. Informational messages have the kind `step`, with `step` set to `lease`,
   * `metrics` or `webhook`. Failures that will be retried have the kind `warning`.
   */
  readonly onProgress?: (progress: Progress) => void;
  /** Serves the admission webhooks on this port; 0 picks a free one. Default: no webhooks. */
  readonly webhookPort?: number | undefined;
  /** Serves Prometheus metrics over HTTP on this port; 0 picks a free one. Default: none. */
  readonly metricsPort?: number | undefined;
  /** The image for the Jobs of BackupSchedules that specify no image. This is usually the operator's own image. */
  readonly jobImage?: string | undefined;
  /**
   * Identifies the ConfigMaps that hold the Perdure package (see `PACKAGE_REFERENCE` in schedules/loaded-package.ts).
   * Set it if `jobImage` is a plain Node.js image, so that the Jobs can load Perdure from them.
   */
  readonly jobPackage?: string | undefined;
  /** The Prometheus servers that a rollout's analysis may query: base URLs by name. Default: none. */
  readonly prometheus?: Readonly<Record<string, string>> | undefined;
  /** The holder identity in the Lease, unique among the replicas. Default: the host name and a UUID. */
  readonly identity?: string;
  /** How messages name the cluster. */
  readonly clusterName?: string;
  /** Whether the client gets new credentials by itself. If not, a 401 ends the operator. Default: false. */
  readonly renewsCredentials?: boolean;
}

/**
 * Runs one replica of the operator until `signal` aborts, then releases the Lease and resolves. A replica that loses
 * the Lease keeps serving the webhooks and stays a candidate.
 * @throws OperationError if the installation is incomplete
 * @throws StatusError if the API server refuses the credentials and the client cannot renew them
 */
export async function runOperator(options: OperatorOptions): Promise<void> {
  const { client, clock = systemClock, signal, namespace, webhookPort, clusterName = 'the cluster' } = options;
  const { onProgress, identity = `${hostname()}_${randomUUID()}` } = options;
  const logger = (step: string) => (description: string) => onProgress?.({ kind: 'step', step, description });
  const log = logger('lease');
  await requirePolicies(client, clusterName);
  await requireCurrentCrds(client);
  let end = (): void => {};
  let fail = (_error: unknown): void => {};
  const ended = new Promise<void>((resolve, reject) => {
    end = resolve;
    fail = reject;
  });
  // Prevent an unhandled rejection: the promise can reject before it is awaited.
  ended.catch(() => undefined);
  const onError = (key: string, error: unknown): void => {
    onProgress?.({ kind: 'warning', category: 'unfinished', message: `${key}: ${(error as Error).message}` });
    if (isStatus(error, 'Unauthorized') && options.renewsCredentials !== true) fail(error);
  };
  const common = { client, clock, transport: memberTransport(client, clock), onError };
  const events = new EventBroadcaster(client, clock);
  let term: ReturnType<typeof startTerm> | undefined;
  const onStale = (reason: string): void => {
    log(`releasing the Lease: ${reason}`);
    void election.resign();
  };
  const election = new LeaderElection({
    client,
    clock,
    namespace,
    name: LEASE,
    identity,
    ...LEASE_TIMES,
    onStarted() {
      log(`managing the DataPolicies of ${clusterName}`);
      term = startTerm({
        ...common,
        transport: controllerTransport(client, clock),
        events,
        logs: client,
        namespace,
        servesWebhook: webhookPort !== undefined,
        jobImage: options.jobImage,
        jobPackage: options.jobPackage,
        prometheus: options.prometheus,
        onStale,
      });
    },
    onStopped() {
      log('lost the Lease');
      term?.stop();
      term = undefined;
    },
    onError: (error) => onError(`lease ${namespace}/${LEASE}`, error),
  });
  let stopWebhook = async (): Promise<void> => {};
  let stopMetrics = (): void => {};
  const reviews = new Histogram(REVIEW_SECONDS);
  const writeMetrics = (text: MetricsText): void => {
    text
      .family(
        'perdure_operator_review_seconds',
        'histogram',
        'The time of admission reviews, apart from querying members.',
      )
      .histogram({}, reviews);
    text.family('perdure_operator_leader', 'gauge', 'Whether this replica holds the Lease.').sample({}, term ? 1 : 0);
    term?.writeMetrics(text);
  };
  signal.addEventListener('abort', end);
  try {
    if (signal.aborted) return;
    if (options.metricsPort !== undefined)
      stopMetrics = await serveMetrics(options.metricsPort, writeMetrics, logger('metrics'));
    if (webhookPort !== undefined) {
      const guard = new Guard(common);
      stopWebhook = await serveWebhook({
        ...{ client, clock, namespace, port: webhookPort, log: logger('webhook') },
        validate: (review, context) => answerReview(review, guard, client, context),
        onReviewed: (ms) => reviews.observe(ms / 1000),
        mutate: (review) => answerMutatingReview(review, guard),
      });
    }
    log(`waiting for Lease ${namespace}/${LEASE}`);
    election.start();
    await ended;
  } finally {
    signal.removeEventListener('abort', end);
    await Promise.all([election.stop(), stopWebhook()]);
    stopMetrics();
    events.stop();
  }
}

async function requirePolicies(client: Client, clusterName: string): Promise<void> {
  await client.list(DATA_POLICIES, { limit: 1 }).catch((error: unknown) => {
    throw isStatus(error, 'NotFound')
      ? new OperationError(
          `${clusterName} does not have the DataPolicy CRD. Install it with: perdure crds | kubectl apply -f -`,
        )
      : new OperationError(`cannot read the DataPolicies of ${clusterName}: ${(error as Error).message}`);
  });
}
