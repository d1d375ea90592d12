import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { type Clock, systemClock } from '../base/clock.ts';
import type { Client } from '../client/client.ts';
import { EventBroadcaster } from '../client/events.ts';
import type { PodExec } from '../client/exec.ts';
import { InformerFactory } from '../client/informer-factory.ts';
import type { Connection } from '../client/kubeconfig.ts';
import { LeaderElection } from '../client/leader-election.ts';
import { doorOf } from '../operations/data/index.ts';
import { answerReview, DATA_POLICIES, DataPolicies, Guard } from '../operations/policy/index.ts';
import { isStatus } from '../schema/status.ts';
import { serveWebhook } from './operator-webhook.ts';
import { UserError } from './output.ts';

const LEASE = 'perdure-operator';

interface RunOptions {
  /** Port of the webhook; undefined: none. */
  readonly webhook?: number;
  readonly clock?: Clock;
}

/**
 * Resolves when it was told to end; rejects when credentials are refused that it cannot renew. One that loses the lease waits for
 * it again: were it to end, the webhook would be away just when the API server comes back.
 */
export async function runOperator(
  client: Client & PodExec,
  connection: Connection,
  tell: (text: string) => void,
  { webhook, clock = systemClock }: RunOptions,
  ended: Promise<unknown>,
): Promise<void> {
  const { server, namespace } = connection;
  await client.list(DATA_POLICIES, { limit: 1 }).catch((error: unknown) => {
    throw isStatus(error, 'NotFound')
      ? new UserError(`${server} has no DataPolicies: apply examples/data-policy/definition.yaml first`)
      : new UserError(`cannot read the DataPolicies of ${server}: ${(error as Error).message}`);
  });
  let fail = (_error: Error): void => {};
  const failed = new Promise<never>((_, reject) => {
    fail = reject;
  });
  const onError = (key: string, error: unknown): void => {
    tell(`${key}: ${(error as Error).message}`);
    if (isStatus(error, 'Unauthorized') && connection.currentToken === undefined) fail(error);
  };
  const common = { client, clock, door: doorOf(client, clock), onError };
  const events = new EventBroadcaster(client, clock);
  let term: readonly { stop(): void }[] = [];
  const election = new LeaderElection({
    ...{ client, clock, namespace, name: LEASE, identity: `${hostname()}_${randomUUID()}` },
    onStarted() {
      tell(`carries out the DataPolicies of ${server}`);
      const informers = new InformerFactory(client, clock);
      const policies = new DataPolicies({ ...common, informers, events });
      term = [policies, informers];
      policies.start().catch(fail);
    },
    onStopped() {
      tell('no longer holds the lease');
      for (const part of term) part.stop();
    },
    onError: (error) => onError(`lease ${namespace}/${LEASE}`, error),
  });
  const informers = new InformerFactory(client, clock);
  let endWebhook = async (): Promise<void> => {};
  try {
    if (webhook !== undefined) {
      const guard = new Guard({ ...common, informers });
      const policies = informers.informer(DATA_POLICIES);
      // It has no say before it knows of all policies, and every operator answers, whoever leads.
      await policies.start();
      endWebhook = await serveWebhook({
        ...{ client, clock, namespace, port: webhook, tell },
        hasPolicy: (where, set) => policies.get(where, set) !== undefined,
        answer: (review) => answerReview(review, guard, client),
      });
    }
    tell(`waits for the lease ${namespace}/${LEASE}`);
    election.start();
    await Promise.race([ended, failed]);
  } finally {
    await Promise.all([election.stop(), endWebhook()]);
    events.stop();
    informers.stop();
  }
}
