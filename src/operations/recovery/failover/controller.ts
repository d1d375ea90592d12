// Runs a watch for each DataPolicy with failover, and disarms the StatefulSets that no longer have such a policy.
import { deepEqual } from '../../../base/json.ts';
import { keyOf, objectKey } from '../../../client/meta.ts';
import { STATEFUL_SETS } from '../../../client/resources.ts';
import { type Context, contextOf, lending } from '../../base/context.ts';
import { DATA_POLICIES, type DataPolicy, policyFor, policySpec, setsOf } from '../../base/data-policy.ts';
import { failoverCondition, isMarkedForFailover } from '../../base/failover.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { reconcileQueue } from '../../base/reconcile-queue.ts';
import { disarm, readMarked } from '../../failover/disarm.ts';
import { findLock } from '../../failover/lock.ts';
import { RecordChanged, updateStatus, withoutFailover } from '../../failover/record.ts';
import { controllerTransport } from '../../members/index.ts';
import { withKeptShells } from '../../members/kept-shells.ts';
import { readPolicyOf } from '../../policy/reader.ts';
import { nameOf } from '../../workload/objects.ts';
import type { RecoveryOptions } from '../controller.ts';
import { Promotions } from './promotions.ts';
import { startUpkeep } from './upkeep.ts';
import { DatabaseWatch } from './watch.ts';

/** A round mostly waits, and a dead node makes many of them wait at once. */
const WORKERS = 128;
const LONGEST_RETRY_MS = { policies: 5000, sets: 30_000 };

const failsOver = (policy: DataPolicy | null | undefined): boolean => !!policy && policySpec(policy).failsOver;

/** Returns a function that stops it. A promotion that has begun goes on, because its lock keeps others out. */
export function startFailover(options: RecoveryOptions): () => void {
  const { client, informers, clock, onError } = options;
  const policies = informers.informer<DataPolicy>(DATA_POLICIES);
  const sets = informers.informer<StatefulSet>(STATEFUL_SETS);
  const steps = controllerTransport(client, clock);
  const queries = withKeptShells(steps, client, clock, () => true);
  const watches = new Map<string, DatabaseWatch>();
  const orphans = new Map<string, Promotions>();
  const newContext = (): Context => lending(contextOf({ client, clock, isOperator: true }));

  async function watch(key: string): Promise<number | undefined> {
    const policy = policies.byKey(key);
    if (policy === undefined || !failsOver(policy)) {
      watches.delete(key);
      if (policy !== undefined) await updateStatus(newContext(), policy, withoutFailover);
      return undefined;
    }
    if (!watches.has(key)) watches.set(key, new DatabaseWatch({ queries, steps }, new Promotions()));
    return watches
      .get(key)!
      .round(newContext(), policy)
      .catch((error: unknown) => (error instanceof RecordChanged ? 1 : Promise.reject(error)));
  }

  async function release(key: string): Promise<number | undefined> {
    const set = sets.byKey(key);
    const { namespace = '' } = set?.metadata ?? {};
    if (set === undefined || !isMarkedForFailover(set) || failsOver(await readPolicyOf(client, namespace, nameOf(set))))
      return void orphans.delete(key);
    const context = newContext();
    const lock = await findLock(context, await readMarked(context, set));
    if (!lock?.isPromotion) return void (await disarm(context, steps, set));
    if (!orphans.has(key)) orphans.set(key, new Promotions());
    return orphans.get(key)!.resume(context, namespace, lock);
  }

  const common = { clock, workers: WORKERS, onError };
  const ofPolicies = reconcileQueue({ ...common, maxDelayMs: LONGEST_RETRY_MS.policies, reconcile: watch });
  const ofSets = reconcileQueue({ ...common, maxDelayMs: LONGEST_RETRY_MS.sets, reconcile: release });
  const addSet = (set: StatefulSet | undefined): void => {
    if (set === undefined || !isMarkedForFailover(set)) return;
    const { namespace = '' } = set.metadata;
    if (!failsOver(policyFor(namespace, nameOf(set), policies.list(namespace)))) ofSets.add(keyOf(set));
  };
  const addPolicy = (policy: DataPolicy): void => {
    const hasTraces = failoverCondition(policy.status ?? {}, clock.now()) ?? policy.status?.failover;
    if (!failsOver(policy) && hasTraces === undefined) return;
    watches.get(keyOf(policy))?.wake();
    ofPolicies.add(keyOf(policy));
    for (const name of setsOf(policy)) addSet(sets.byKey(objectKey(policy.metadata.namespace, name)));
  };
  const update = (policy: DataPolicy, before: DataPolicy): void => {
    const hasNewHolds = !deepEqual(policy.status?.heldEvictions, before.status?.heldEvictions);
    if (hasNewHolds || policy.metadata.generation !== before.metadata.generation)
      for (const each of [policy, before]) addPolicy(each);
  };
  policies.on({ add: addPolicy, update, delete: addPolicy });
  sets.on({ add: addSet, update: addSet });
  ofPolicies.start();
  ofSets.start();
  const stopUpkeep = startUpkeep(options, steps, newContext);
  return () => {
    stopUpkeep();
    ofPolicies.stop();
    ofSets.stop();
    queries.close();
  };
}
