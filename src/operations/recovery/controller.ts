// Watches the journals that commands name on their DataPolicies, and recovers one whose lock has expired.

import type { Clock } from '../../base/clock.ts';
import type { InformerFactory } from '../../client/informer-factory.ts';
import { objectKey } from '../../client/meta.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus, StatusError } from '../../schema/status.ts';
import type { Context, OperationContext } from '../base/context.ts';
import { contextOf, lending } from '../base/context.ts';
import { DATA_POLICIES } from '../base/data-policy.ts';
import { SILENCE_MS } from '../base/facts/operations.ts';
import { reconcileQueue } from '../base/reconcile-queue.ts';
import type { WatchedJournal } from '../base/watched-journal.ts';
import { WATCHED_ANNOTATION, watchedJournalOf } from '../base/watched-journal.ts';
import { announceOn } from '../custody/announce.ts';
import type { FoundJournal } from '../custody/journal.ts';
import { findJournal } from '../custody/journal.ts';
import type { OperationRecord } from '../custody/record.ts';
import { nameOf } from '../workload/objects.ts';
import { bringBack, NeedsUser } from './bring-back.ts';

const POLL_MS = 3000;
const LONGEST_RETRY_MS = 5 * 60_000;
/** A recovery mostly waits, so many can run at once. */
const WORKERS = 16;

const RECOVERED = {
  started: 'has started its members. Run it again to finish',
  finished: 'has finished it',
  undone: 'has undone it. The database has its former data, and nothing was restored',
};

export interface RecoveryOptions {
  readonly client: OperationContext['client'];
  readonly informers: InformerFactory;
  readonly clock: Clock;
  readonly onError?: ((key: string, error: unknown) => void) | undefined;
}

/** What was last seen of a journal. Its silence is measured on this process's clock, because a laptop's may be wrong. */
interface Sighting {
  readonly request: string | undefined;
  readonly version: string | undefined;
  readonly at: number;
  /** A recovery of it has failed, and has released the lock. */
  readonly isRetry: boolean;
}

async function withdraw({ client }: Context, policy: KubeObject): Promise<undefined> {
  const path = `/metadata/annotations/${WATCHED_ANNOTATION.replace('/', '~1')}`;
  const patch = [
    { op: 'test', path, value: policy.metadata.annotations?.[WATCHED_ANNOTATION] },
    { op: 'remove', path },
  ];
  const policies = { ...DATA_POLICIES, namespace: policy.metadata.namespace ?? '' };
  await client.patch(policies, nameOf(policy), 'json', patch).catch((error: unknown) => {
    // The policy is gone, or another command has named its own journal meanwhile.
    if (!(error instanceof StatusError && [404, 422].includes(error.code))) throw error;
  });
}

/** Recovers a journal, and reports the outcome as an event. @throws if it should be tried again */
async function recoverAndReport(context: Context, key: WatchedJournal, journal: FoundJournal<OperationRecord>) {
  const died = `"${journal.state.command ?? 'perdure restore'}" has died`;
  const announce = (reason: string, message: string): Promise<void> => {
    const text = [message, ...context.warnings].join('. ');
    return announceOn(
      context,
      { namespace: key.namespace, name: key.workload },
      { reason, message: text, isWarning: true },
    );
  };
  try {
    const outcome = await bringBack(context, key, journal);
    if (outcome !== 'untouched')
      await announce('OperationRecovered', `${died}, and the operator ${RECOVERED[outcome]}`);
  } catch (error) {
    await announce(
      'RecoveryFailed',
      `${died}, and the operator could not recover: ${(error as Error).message}. Run it again`,
    );
    if (!(error instanceof NeedsUser || isStatus(error, 'Forbidden'))) throw error;
  }
}

/** Returns a function that stops watching. A recovery that has begun goes on, because its lock keeps others out. */
export function startRecovery({ client, informers, clock, onError }: RecoveryOptions): () => void {
  const policies = informers.informer<KubeObject>(DATA_POLICIES);
  const sightings = new Map<string, Sighting>();

  async function reconcile(policyKey: string): Promise<number | undefined> {
    const policy = policies.byKey(policyKey);
    const key = policy && watchedJournalOf(policy);
    if (!policy || !key) return void sightings.delete(policyKey);
    const context = lending(contextOf({ client, clock, isOperator: true }));
    const request = policy.metadata.annotations?.[WATCHED_ANNOTATION];
    const last = sightings.get(policyKey);
    const isRetry = last !== undefined && last.request === request && last.isRetry;
    const journal = await findJournal<OperationRecord>(context, key);
    // A command that releases its lock has told its user what is left to do.
    if (journal === null || (journal.holder === '' && !isRetry)) return withdraw(context, policy);
    const version = journal.object.metadata.resourceVersion;
    const at = last !== undefined && last.version === version ? last.at : clock.monotonic();
    const hasExpired = journal.holder === '' || clock.monotonic() - at >= SILENCE_MS;
    sightings.set(policyKey, { request, version, at, isRetry: isRetry || hasExpired });
    if (!hasExpired) return POLL_MS;
    await recoverAndReport(context, key, journal);
    sightings.delete(policyKey);
    return withdraw(context, policy);
  }

  const queue = reconcileQueue({
    clock,
    workers: WORKERS,
    maxDelayMs: LONGEST_RETRY_MS,
    reconcile,
    onError: (key, error) => onError?.(key, error),
  });
  const add = (policy: KubeObject): void => {
    const key = objectKey(policy.metadata.namespace, nameOf(policy));
    if (watchedJournalOf(policy) !== undefined || sightings.has(key)) queue.add(key);
  };
  const update = (policy: KubeObject, before: KubeObject): void => {
    const isSame =
      policy.metadata.annotations?.[WATCHED_ANNOTATION] === before.metadata.annotations?.[WATCHED_ANNOTATION];
    if (!isSame) add(policy);
  };
  policies.on({ add, update, delete: add });
  queue.start();
  return () => queue.stop();
}
