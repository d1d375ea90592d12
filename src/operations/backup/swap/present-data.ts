// Looks for signs that a running database has lost data, even if no DataPolicy or change has recorded a loss.

import type { Context } from '../../base/context.ts';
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
 * Returns a phrase about the workload if its members report a sign of lost data, or do not respond. `earlier` is the
 * data that its leaders are known to have had.
 */
export function doubtAbout(set: StatefulSet, data: SetDataFacts, earlier: readonly KnownData[]): string | undefined {
  const silent = data.members.find((each) => !responds(each) && each.silent !== undefined);
  if (silent !== undefined) return unchecked(`${silent.name}: ${silent.silent}`);
  const [diverged] = data.members.flatMap((each) => whyDiverged(each, data) ?? []);
  const sign = whySplit(data) ?? diverged ?? whyDataLost(withHistory(data, earlier, [set]));
  // The advice about a DataPolicy does not apply to a release.
  if (sign !== null) return `may have lost data (${sign.message.replace(`. ${RESTORE_OR_ACCEPT}`, '')})`;
  const leaders = data.members.filter(({ role }) => role === 'leader');
  const wasEmpty = earlier.length > 0 && earlier.every(({ items }) => items === 0);
  return leaders.length > 0 && leaders.every(isEmpty) && !wasEmpty ? 'has an empty leader' : undefined;
}

/** Queries the members, and judges them with `doubtAbout`. A workload without a profile raises no doubt. */
export async function whyDataInDoubt(
  context: Context,
  set: StatefulSet,
  earlier: readonly KnownData[],
): Promise<string | undefined> {
  try {
    const { profile } = await workloadOf(context, set);
    return profile && doubtAbout(set, await clusterAccess(context, set, profile).facts(), earlier);
  } catch (error) {
    context.signal.throwIfAborted();
    return unchecked((error as Error).message);
  }
}

/** Records the leaders' data with the workload's kept volumes, so that a release can tell whether it was lost since. */
export async function recordLaterData(context: Context, { set, profile }: Workload): Promise<void> {
  if (profile === undefined) return;
  const { history: laterData } = withHistory(await clusterAccess(context, set, profile).facts(), [], [set]);
  if (laterData === undefined) return;
  for (const kept of await setsIn(context, set.metadata.namespace))
    if (nameOf(kept.workload) === nameOf(set) && laterDataOf(kept, set) === undefined)
      await updateSet(context, { ...kept, laterData });
}

/** Returns `laterData`, unless it describes an earlier StatefulSet of the same name. */
export const laterDataOf = ({ laterData }: VolumeSet, set: StatefulSet): VolumeSet['laterData'] =>
  laterData?.some(({ setUid }) => setUid === lastingUid(set)) ? laterData : undefined;
