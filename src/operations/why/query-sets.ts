import { type Context, unlessCancelled } from '../base/context.ts';
import type { SetDataFacts } from '../base/member-facts.ts';
import type { Observed, StatefulSet } from '../base/observed.ts';
import { subjectOf } from '../base/subject.ts';
import { World } from '../base/world.ts';
import { querySet } from '../members/query-set.ts';
import { unqueried } from './coverage.ts';
import { extended } from './observe.ts';

const AT_ONCE = 4;

/** Adds what the members of these StatefulSets report. */
export async function withReports(
  observed: Observed,
  sets: readonly StatefulSet[],
  context: Context,
): Promise<Observed> {
  const reports: SetDataFacts[] = [];
  for (let at = 0; at < sets.length; at += AT_ONCE) {
    const queries = sets
      .slice(at, at + AT_ONCE)
      .map((set) => querySet(subjectOf('StatefulSet', set), observed, context));
    reports.push(...(await unlessCancelled(context.signal, Promise.all(queries))).flatMap((data) => data ?? []));
  }
  const world = new World({ ...observed, reports }, context.clock.now());
  return extended(world.observed, { unseen: unqueried(sets, world, 'no running pod was found') });
}
