// Reads what an earlier, unfinished restore or swap has left, for the decision in custody/recover.ts.

import { parseTime } from '../../../base/time.ts';
import { EVENTS, PODS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, OperationError } from '../../base/context.ts';
import { hasGatedRollout } from '../../base/facts/gated-rollout.ts';
import { nullIfMissing, unlessForbidden } from '../../base/reads.ts';
import { namesOf, shellQuote } from '../../base/text.ts';
import { isMarked } from '../../custody/created.ts';
import type { FoundJournal } from '../../custody/journal.ts';
import { checkNoSuccessor, checkNotMigrated } from '../../custody/migration/sides.ts';
import { type Recovery, type Remains, recoveryOf } from '../../custody/recover.ts';
import { judgeInterruptedSwap, replacedSetIn, swapBack } from '../../custody/swap/interrupted.ts';
import { withSwapLock } from '../../custody/swap/lock.ts';
import { setName, unfinishedSwap } from '../../custody/volume-sets/set.ts';
import { setsIn } from '../../custody/volume-sets/store.ts';
import { nameOf } from '../../workload/objects.ts';
import { claimIn } from '../../workload/pods/claims.ts';
import { firstMember } from '../../workload/workload.ts';
import { currentOf } from './in-place.ts';
import { loaderPodName } from './loader.ts';
import type { IsLeftOver } from './place.ts';
import type { RestoreState } from './state.ts';
import type { Target } from './target.ts';

/** How long a cluster keeps its events by default. */
const EVENT_TTL_MS = 3_600_000;

type Earlier = FoundJournal<RestoreState>;

export interface Abandoned {
  readonly journal: Earlier;
  readonly recovery: Recovery;
}

/** Whether the namespace's events show that no workload of this name has started a pod since `oldest` was created. */
async function isSeenUnused(
  context: Context,
  { namespace, set }: Target,
  journal: Earlier,
  oldest: KubeObject,
): Promise<boolean> {
  if (context.clock.now() - journal.updatedAt > EVENT_TTL_MS) return false;
  const fieldSelector = `involvedObject.kind=${set.kind},involvedObject.name=${nameOf(set)}`;
  const events = await context.client.list({ ...EVENTS, namespace }, { fieldSelector }).catch(unlessForbidden);
  const isLaterStart = ({ reason, metadata }: KubeObject): boolean =>
    ['SuccessfulCreate', 'ScalingReplicaSet'].includes(`${reason}`) &&
    parseTime(metadata.creationTimestamp) > parseTime(oldest.metadata.creationTimestamp);
  return events !== null && !events.items.some(isLaterStart);
}

/** The claims, and any pod, that the data was loaded into. Null for each one that is gone. */
async function dataHoldersOf(context: Context, target: Target): Promise<readonly (KubeObject | null)[]> {
  const { namespace, storage, commands } = target;
  const claims = [...namesOf(commands ? storage.newClaims : []), ...target.volumes.map(({ claim }) => claim)];
  const holders: (KubeObject | null)[] = await Promise.all(claims.map((name) => claimIn(context, namespace, name)));
  if (commands && storage.loadsInMember)
    holders.push(await context.client.get({ ...PODS, namespace }, loaderPodName(target)).catch(nullIfMissing));
  return holders;
}

/** The state of data that was loaded into claims with the members' own names. */
async function loadedData(context: Context, target: Target, journal: Earlier): Promise<Remains['replacement']> {
  const { token, mode, phase } = journal.state;
  const current = await currentOf(context, target);
  const hasOtherWorkload = current !== null && !isMarked(current, token);
  if (hasOtherWorkload) return 'used';
  if (mode === 'test') return 'invalid';
  if (current !== null) return 'serving';
  const holders = await dataHoldersOf(context, target);
  const intact = holders.filter((each) => isMarked(each, token) && !each?.metadata.deletionTimestamp);
  if (phase === 'committed') return 'used';
  const isUnused = await isSeenUnused(context, target, journal, intact[0] ?? journal.object);
  if (!isUnused) return 'used';
  return intact.length === holders.length ? 'valid' : 'invalid';
}

/** For a restore that swapped no volumes. @throws OperationError if it has to be finished or deleted first */
export async function abandonedLoad(
  context: Context,
  target: Target,
  journal: Earlier,
  id: string,
): Promise<Abandoned> {
  const { namespace, set, mode } = target;
  const { state } = journal;
  const replacement = await loadedData(context, target, journal);
  // No client uses a test's data, however far that test has come.
  const phase = state.mode === 'test' ? 'preparing' : state.phase;
  // A test is never resumed, because it has to load the backup in order to judge it.
  const isWanted = state.id === id && mode.servesClients;
  const recovery = recoveryOf({ phase }, { isWanted, replacement, isDisplaced: false });
  const isInTheWay = replacement === 'serving' && recovery === 'leave';
  if (isInTheWay && !mode.replacesWorkload)
    throw new OperationError(
      `${namespace}/${nameOf(set)} is an unfinished restore of ${state.path}. Finish it with: perdure restore ${shellQuote(state.path)} -n ${namespace} (and its --at, if any), or delete the ${set.kind}, its claims and ConfigMap ${nameOf(journal.object)}.`,
    );
  return { journal, recovery };
}

/** Recognizes the objects of an abandoned restore that this one removes before it begins. */
export function leftOverOf({ set, mode }: Target, abandoned: Abandoned | undefined): IsLeftOver {
  if (abandoned === undefined) return () => false;
  const { state } = abandoned.journal;
  const isOwn = (object: KubeObject): boolean => isMarked(object, state.token);
  const isTestMember = (object: KubeObject): boolean => state.mode === 'test' && nameOf(object) === firstMember(set);
  if (abandoned.recovery === 'discard') return (object) => isOwn(object) || isTestMember(object);
  const isPod = (object: KubeObject): boolean => 'containers' in (object.spec ?? {});
  return (object) => mode.replacesWorkload && isPod(object) && isOwn(object);
}

/**
 * Finds a swap that an earlier command left unfinished, and changes nothing. The result has `end` unless this restore
 * finishes that swap. @throws OperationError
 */
export async function abandonedSwap(
  context: Context,
  target: Target,
  journal: Earlier | null,
  wanted: RestoreState,
): Promise<{ readonly end?: () => Promise<void> } | undefined> {
  const { namespace, set, mode } = target;
  const state = journal?.state ?? wanted;
  const listing = setsIn(context, namespace);
  const sets = (await (state.swap ? listing : listing.catch(unlessForbidden))) ?? [];
  checkNotMigrated(sets, set);
  if (mode.replacesWorkload && journal === null) await checkNoSuccessor(context, namespace, set);
  const unfinished = unfinishedSwap(sets, nameOf(set));
  if (state.swap === undefined && unfinished === undefined) return undefined;
  if (!mode.replacesWorkload)
    throw new OperationError(
      `${namespace}/${nameOf(set)} is in the middle of a restore in place. Pass --in-place, or see: perdure volumes kept -n ${namespace}`,
    );
  const kept = replacedSetIn(sets, state);
  const live = await currentOf(context, target);
  const { recovery, back } = await judgeInterruptedSwap(context, state, { name: nameOf(set), sets, live, wanted });
  if (recovery === 'finish') return {};
  const end = (): Promise<void> =>
    withSwapLock(context, { namespace, workload: nameOf(set) }, journal, async (locked) => {
      if (recovery === 'undo') await swapBack(locked, back!);
      else if (kept !== undefined)
        context.warn('guarded', `the volumes from before an earlier, unfinished restore are kept as ${setName(kept)}`);
      noteSafetyCopy(context, state);
    });
  return { end };
}

function noteSafetyCopy({ note }: Context, { safetyCopy }: RestoreState): void {
  if (safetyCopy !== undefined) note(`the data from before an earlier, unfinished restore is in ${safetyCopy}`);
}

/**
 * Returns the way back that a restore takes over from an interrupted overwrite. A workload that serves again may have
 * writes that the safety copy lacks, so a failure returns to that workload instead.
 */
export async function inheritedFrom(
  context: Context,
  target: Target,
  { state }: Earlier,
  address: string,
): Promise<Pick<RestoreState, 'safetyCopy' | 'replaced'>> {
  const current = await currentOf(context, target);
  const mayServe = current !== null && (Boolean(current.status.readyReplicas) || hasGatedRollout(current));
  const servesAgain = mayServe && current.metadata.uid !== state.replaced?.uid;
  const isReturn = address === (state.safetyCopy ?? state.replaced?.databaseCopy);
  if (isReturn || !servesAgain) return state;
  noteSafetyCopy(context, state);
  return {};
}
