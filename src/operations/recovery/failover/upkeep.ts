// Looks after the standbys of each database with failover, apart from its watch, which must never wait for this work.
import { keyOf, objectKey } from '../../../client/meta.ts';
import { STATEFUL_SETS } from '../../../client/resources.ts';
import { isStatus } from '../../../schema/status.ts';
import type { Context } from '../../base/context.ts';
import { DATA_POLICIES, type DataPolicy, policyFor, policySpec, setsOf } from '../../base/data-policy.ts';
import { isMarkedForFailover } from '../../base/failover.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { reconcileQueue } from '../../base/reconcile-queue.ts';
import { STANDBYS_READY, standbyOf, standbySetName } from '../../base/standby-set.ts';
import { shortened } from '../../base/text.ts';
import { isReplicated, readDatabase } from '../../failover/database.ts';
import { findLock, findLockOn } from '../../failover/lock.ts';
import { updateStatus } from '../../failover/record.ts';
import { standbys } from '../../failover/standby-set/reasons.ts';
import { removeStandbys } from '../../failover/standby-set/remove.ts';
import type { MemberTransport } from '../../members/transport.ts';
import { readPolicyOf } from '../../policy/reader.ts';
import { withCondition } from '../../policy/status.ts';
import { nameOf } from '../../workload/objects.ts';
import type { RecoveryOptions } from '../controller.ts';
import { type Kept, StandbyKeeper } from './standbys.ts';
import { StrandedStandbys } from './stranded.ts';

const WORKERS = 32;
const DELAY_MS = { busy: 2000, unsettled: 10_000, settled: 30_000 };

function report(context: Context, policy: DataPolicy, kept: Kept | undefined): Promise<unknown> | undefined {
  const why = kept && (kept.why ?? standbys.StandbysRun({ count: policySpec(policy).standbys }));
  const shown = policy.status?.conditions?.find(({ type }) => type === STANDBYS_READY);
  if (shown?.message === why?.message) return undefined;
  return updateStatus(context, policy, (status) => ({
    ...status,
    conditions: why
      ? withCondition(status, STANDBYS_READY, kept.why === null, why.reason, why.message, context.clock.now())
      : (status.conditions ?? []).filter(({ type }) => type !== STANDBYS_READY),
  }));
}

function failure(error: Error): Kept {
  if (isStatus(error, 'Conflict')) throw error;
  return { why: standbys.StandbysFailed({ error: shortened(error.message) }), isBusy: false };
}

/** Returns a function that stops it. */
export function startUpkeep(options: RecoveryOptions, transport: MemberTransport, newContext: () => Context) {
  const { client, informers, clock, onError } = options;
  const policies = informers.informer<DataPolicy>(DATA_POLICIES);
  const sets = informers.informer<StatefulSet>(STATEFUL_SETS);
  const memories = new Map<string, { readonly keeper: StandbyKeeper; readonly stranded: StrandedStandbys }>();

  async function keep(key: string): Promise<number | undefined> {
    const policy = policies.byKey(key);
    const context = newContext();
    if (policy === undefined || !policySpec(policy).failsOver) {
      memories.delete(key);
      return void (policy && (await report(context, policy, undefined)));
    }
    if (!memories.has(key)) memories.set(key, { keeper: new StandbyKeeper(), stranded: new StrandedStandbys() });
    const { keeper, stranded } = memories.get(key)!;
    const database = await readDatabase(context, policy);
    const lock = await findLock(context, database);
    if (lock?.isPromotion) return DELAY_MS.busy;
    const hasStandbys = policySpec(policy).standbys > 0;
    if (!isReplicated(database)) {
      if (hasStandbys && lock === undefined)
        await report(context, policy, await keeper.withoutLeader(context, database));
      return DELAY_MS.settled;
    }
    const reach = { context, transport, database };
    const kept = hasStandbys ? await keeper.keep(reach, lock !== undefined).catch(failure) : undefined;
    await report(context, policy, kept);
    const isWatching = await stranded.rebuild(reach, lock);
    if (kept?.isBusy) return DELAY_MS.busy;
    return isWatching || kept?.why || (hasStandbys && lock) ? DELAY_MS.unsettled : DELAY_MS.settled;
  }

  async function remove(key: string): Promise<number | undefined> {
    const standbySet = sets.byKey(key);
    const set = standbySet && standbyOf(standbySet);
    if (set === undefined) return undefined;
    const { namespace = '' } = standbySet!.metadata;
    const policy = (await readPolicyOf(client, namespace, set)) ?? undefined;
    const { standbys: wanted, failsOver } = policySpec(policy);
    if (wanted > 0) return undefined;
    const context = newContext();
    const leaderSet = sets.byKey(objectKey(namespace, set));
    const isStillArmed = !failsOver && leaderSet !== undefined && isMarkedForFailover(leaderSet);
    if (isStillArmed || (await findLockOn(context, namespace, [set, nameOf(standbySet!)]))) return DELAY_MS.unsettled;
    return (await removeStandbys(context, { namespace, set }, leaderSet)) ? undefined : DELAY_MS.busy;
  }

  const common = { clock, workers: WORKERS, maxDelayMs: DELAY_MS.settled, onError };
  const ofPolicies = reconcileQueue({ ...common, reconcile: keep });
  const ofSets = reconcileQueue({ ...common, reconcile: remove });
  const addSet = (set: StatefulSet): void => {
    const { namespace = '' } = set.metadata;
    const leaderSet = standbyOf(set) ?? nameOf(set);
    const standbyKey = objectKey(namespace, standbySetName(leaderSet));
    const policy = policyFor(namespace, leaderSet, policies.list(namespace));
    if (policySpec(policy).standbys > 0) ofPolicies.add(keyOf(policy!));
    else if (sets.byKey(standbyKey) !== undefined) ofSets.add(standbyKey);
  };
  const addPolicy = (policy: DataPolicy): void => {
    ofPolicies.add(keyOf(policy));
    for (const name of setsOf(policy)) ofSets.add(objectKey(policy.metadata.namespace, standbySetName(name)));
  };
  const update = (policy: DataPolicy, before: DataPolicy): void => {
    if (policy.metadata.generation !== before.metadata.generation) for (const each of [policy, before]) addPolicy(each);
  };
  policies.on({ add: addPolicy, update, delete: addPolicy });
  sets.on({ add: addSet, update: addSet, delete: addSet });
  ofPolicies.start();
  ofSets.start();
  return (): void => {
    ofPolicies.stop();
    ofSets.stop();
  };
}
