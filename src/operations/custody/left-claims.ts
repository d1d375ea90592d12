// Keeps the claims of a member that has left its database under other names, so that a later scale-up starts it empty.
// A DataPolicy calls this (policy/scale-up/run.ts). No volume is deleted or written to.

import { createHash } from 'node:crypto';
import { rfc3339Micro } from '../../base/time.ts';
import { PODS } from '../../client/resources.ts';
import { kubectl } from '../base/commands.ts';
import { type Context, contextOf, type OperationContext } from '../base/context.ts';
import type { PersistentVolumeClaim, Pod } from '../base/observed.ts';
import { nullIfMissing } from '../base/reads.ts';
import type { Departure } from '../policy/departing-volumes.ts';
import type { KeepClaims, LeftClaims } from '../policy/scale-up/run.ts';
import { detached, nameOf } from '../workload/objects.ts';
import { templateNames } from '../workload/volumes.ts';
import { deleteObject } from './effects.ts';
import { abandonedJournal } from './journal.ts';
import { underLock } from './permits.ts';
import type { RestoreRecord } from './record.ts';
import { bindingOf, parkedBindings, successorOf } from './swap/bindings.ts';
import { withSwapLock } from './swap/lock.ts';
import { checkSwappable, missingPermission, whyNoNewVolumes } from './swap/preflight.ts';
import { claimsIn, rebind, restorePolicies, volumeOf } from './swap/rebind.ts';
import { isCommitted } from './swap/run-swap.ts';
import type { Binding, VolumeSet } from './volume-sets/set.ts';
import { createSet, forgetSet, setsIn } from './volume-sets/store.ts';

export const idOf = ({ member, since }: Pick<LeftClaims, 'member' | 'since'>): string =>
  `${createHash('sha256').update(`${member} ${since}`).digest('hex').slice(0, 5)}-old`;

export async function claimsOf(
  context: Context,
  { set, member }: Departure,
): Promise<readonly PersistentVolumeClaim[]> {
  const names = templateNames(set).map((template) => `${template}-${member}`);
  return (await claimsIn(context, set.metadata.namespace ?? '')).filter((claim) => names.includes(nameOf(claim)));
}

export async function record(
  context: Context,
  { set, member }: Departure,
  id: string,
  bindings: readonly Binding[],
): Promise<VolumeSet> {
  const kept: VolumeSet = {
    kind: 'readable',
    phase: 'kept',
    namespace: set.metadata.namespace ?? '',
    id,
    createdAt: rfc3339Micro(context.clock.now()),
    reason: `${member} had left the database in a scale-down`,
    workload: detached(set),
    bindings,
  };
  await createSet(context, kept);
  return kept;
}

export const bindingsOf = (context: Context, claims: readonly PersistentVolumeClaim[]): Promise<readonly Binding[]> =>
  Promise.all(claims.map(async (each) => bindingOf(successorOf(each), await volumeOf(context, each), each)));

/** Deletes the member's pod, if `holdsData` says that it is not a new one. */
async function stop(context: Context, left: LeftClaims, holdsData: () => Promise<boolean>): Promise<void> {
  const target = { ...PODS, namespace: left.set.metadata.namespace ?? '' };
  const pod = await context.client.get<Pod>(target, left.member).catch(nullIfMissing);
  if (pod !== null && pod.metadata.deletionTimestamp === undefined && (await holdsData()))
    await deleteObject(context, target, pod, underLock(context));
}

const freeClaims = (context: Context, left: LeftClaims): Promise<void> =>
  stop(context, left, async () => (await claimsOf(context, left)).some(({ metadata }) => metadata.deletionTimestamp));

async function keep(context: Context, left: LeftClaims): Promise<string | null> {
  const namespace = left.set.metadata.namespace ?? '';
  if (templateNames(left.set).length === 0) {
    await stop(context, left, async () => !(await left.isCounted()));
    return null;
  }
  const begun = (await setsIn(context, namespace)).find(({ id }) => id === idOf(left));
  // Once a volume is reserved for its new name, the only way is forward.
  if (begun === undefined || !(await isCommitted(context, { bindings: parkedBindings(begun) }))) {
    if (begun !== undefined) {
      await restorePolicies(context, namespace, begun.bindings);
      await forgetSet(context, begun);
    }
    const claims = await claimsOf(context, left);
    const volumes = await Promise.all(claims.map((claim) => volumeOf(context, claim)));
    const bound = claims.filter((_, index) => volumes[index] !== null);
    if (bound.length === 0 || (await left.isCounted())) return null;
    const why = await whyNoNewVolumes(context, namespace, bound);
    if (why !== undefined) return why;
    await checkSwappable(context, namespace, null, bound.map(nameOf), (pod) => nameOf(pod) === left.member);
    return move(context, left, await record(context, left, idOf(left), await bindingsOf(context, bound)));
  }
  return move(context, left, begun);
}

async function move(context: Context, left: LeftClaims, kept: VolumeSet): Promise<null> {
  await rebind(context, kept.namespace, parkedBindings(kept), () => freeClaims(context, left));
  return null;
}

/** Runs `work` under the workload's lock. Returns a string to say why it cannot. */
export async function asPolicy<T>(
  given: OperationContext,
  { set, policy }: Departure,
  work: (context: Context) => Promise<T>,
): Promise<T | string> {
  const context = contextOf({ ...given, isOperator: true });
  const { namespace = '', name: workload = '' } = set.metadata;
  const missing = await missingPermission(context, namespace);
  if (missing !== undefined) return `${missing}. Install the operator with the value recovery or scaleUp.claims`;
  const command = kubectl(namespace, 'wait', '--for=condition=Settled', `datapolicy/${policy}`);
  const lock = { namespace, workload, command };
  const journal = await abandonedJournal<RestoreRecord>(context, { ...lock, operation: 'restore' });
  if (journal !== null && journal.state.command !== command)
    return `"${journal.state.command ?? 'perdure restore'}" has not finished`;
  return withSwapLock(context, lock, journal, work);
}

export const claimKeeper =
  (given: OperationContext): KeepClaims =>
  (left) =>
    asPolicy(given, left, (locked) => keep(locked, left));
