// Looks for signs that a running database has lost data, even if no DataPolicy or change has recorded a loss.

import type { Context } from '../../base/context.ts';
import { ordinalIn } from '../../base/facts/owner.ts';
import type { KnownData, SetDataFacts } from '../../base/member-facts.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { lastingUid } from '../../base/set-identity.ts';
import { shortened } from '../../base/text.ts';
import { whySplit } from '../../members/health.ts';
import { whyDataLost, withHistory } from '../../members/history.ts';
import { isEmpty, whyDiverged } from '../../members/lineage.ts';
import { RESTORE_OR_ACCEPT } from '../../members/reasons.ts';
import { responds } from '../../members/verdicts.ts';
import { clusterAccess } from '../cluster-access.ts';
import { type Workload, workloadOf } from '../source.ts';
import { nameOf } from './objects.ts';
import { setsIn, updateSet, type VolumeSet } from './volume-set.ts';

const unchecked = (why: string): string => `could not be checked for data loss (${shortened(why)})`;

/**
 * Checks whether the members report a sign of lost data, or do not respond. If so, returns a phrase to follow the
 * workload's name, such as "has an empty leader". `earlier` describes the data that the leaders are known to have had.
 */
export function doubtAbout(set: StatefulSet, data: SetDataFacts, earlier: readonly KnownData[]): string | undefined {
  const silent = data.members.find((each) => !responds(each));
  if (silent !== undefined) return unchecked(`${silent.name}: ${silent.silent ?? 'no state was reported'}`);
  if (data.members.length === 0 || data.absent?.length) return unchecked('a member is not running');
  const [diverged] = data.members.flatMap((each) => whyDiverged(each, data) ?? []);
  const sign = whySplit(data) ?? diverged ?? whyDataLost(withHistory(data, earlier, [set]));
  // Strip the message's advice about a DataPolicy, which does not apply when the user is releasing kept volumes.
  if (sign !== null) return `may have lost data (${sign.message.replace(`. ${RESTORE_OR_ACCEPT}`, '')})`;
  const leaders = data.members.filter(({ role }) => role === 'leader');
  if (leaders.length === 0 && !data.verdicts && data.members.some(({ role }) => role === 'follower'))
    return unchecked('its leader is down, or in another StatefulSet');
  const wasEmpty = earlier.length > 0 && earlier.every(({ items }) => items === 0);
  return leaders.length > 0 && leaders.every(isEmpty) && !wasEmpty ? 'has an empty leader' : undefined;
}

/**
 * Queries the members, and looks for data loss by comparing their reports with `history` and `kept.laterData`. Returns
 * undefined if there is no sign of a loss, or if the workload has no profile.
 */
export async function whyDataInDoubt(
  context: Context,
  set: StatefulSet,
  kept: VolumeSet,
  history: readonly KnownData[],
): Promise<string | undefined> {
  if (hasHistoryGap(kept, set)) return unchecked('it was deleted and recreated, which resets its history');
  try {
    const { profile } = await workloadOf(context, set);
    if (profile === undefined) return undefined;
    const data = await clusterAccess(context, set, profile).facts();
    const doubt = doubtAbout(set, data, laterDataOf(kept, set) ?? history);
    return doubt ?? (history.length > 0 ? doubtAbout(set, data, history) : undefined);
  } catch (error) {
    context.signal.throwIfAborted();
    return unchecked((error as Error).message);
  }
}

/**
 * Records which data the leaders have now, as `laterData` in the workload's kept volume sets. Before `releaseVolumes`
 * deletes the kept volumes, it can then check that the database has not lost data in the meantime.
 */
export async function recordLaterData(context: Context, { set, profile }: Workload): Promise<void> {
  if (profile === undefined) return;
  try {
    const data = await clusterAccess(context, set, profile).facts();
    if (data.members.length > 0 && !data.members.some((each) => responds(each) && each.identity?.known !== false))
      throw new Error('no member reports it');
    const { history: laterData } = withHistory(data, [], [set]);
    for (const kept of laterData ? await setsIn(context, set.metadata.namespace) : [])
      if (nameOf(kept.workload) === nameOf(set) && laterDataOf(kept, set) === undefined && !hasHistoryGap(kept, set))
        await updateSet(context, { ...kept, laterData });
  } catch (error) {
    context.signal.throwIfAborted();
    context.warn(
      `the database's identity could not be recorded (${(error as Error).message}). Check its data before you release the old volumes`,
    );
  }
}

/** Returns `laterData`, unless it describes an earlier StatefulSet of the same name. */
const laterDataOf = ({ laterData }: VolumeSet, set: StatefulSet): VolumeSet['laterData'] =>
  laterData?.some(({ setUid }) => setUid === lastingUid(set)) ? laterData : undefined;

/** Whether the StatefulSet that `laterData` describes was deleted without a check of its history for data loss. */
const hasHistoryGap = ({ laterData = [], checkedUid }: VolumeSet, set: StatefulSet): boolean =>
  laterData.some(
    ({ member, setUid }) => ordinalIn(set, member) >= 0 && setUid !== lastingUid(set) && setUid !== checkedUid,
  );
