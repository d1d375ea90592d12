// Looks for signs that a running database has lost data, even if no DataPolicy or change has recorded a loss.
import type { Context } from '../../base/context.ts';
import type { KnownData, SetDataFacts } from '../../base/member-facts.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { shortened } from '../../base/text.ts';
import { whySplit } from '../../members/health.ts';
import { whyDataLost, withHistory } from '../../members/history.ts';
import { isEmpty, whyDiverged } from '../../members/lineage.ts';
import { responds } from '../../members/verdicts.ts';
import { clusterAccess } from '../cluster-access.ts';
import { workloadOf } from '../source.ts';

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
  if (sign !== null) return `may have lost data (${sign.message})`;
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
