// Keeps the log that a stopped follower will need. A busy leader would otherwise recycle it, and the follower could
// never catch up, from its new volume or from its old one.

import { setNameOf } from '../../base/facts/owner.ts';
import { shortened } from '../../base/text.ts';
import { restartOf } from '../../databases/day-two.ts';
import { driverOf } from '../../members/driver.ts';
import { leadersOf, type PolicySnapshot, reportOf } from '../../policy/snapshot.ts';
import { keepLease, leaseScript } from '../../workload/transfer/lease.ts';
import { memberOf } from '../../workload/transfer/member.ts';
import type { Run } from '../change.ts';

/** The member whose log `name` will read when it returns. Undefined if there is none, or `name` is not receiving it now. */
export function logSourceOf(name: string, snapshot: PolicySnapshot): string | undefined {
  const [leader, second] = leadersOf(snapshot).filter((each) => each !== name);
  const { link } = reportOf(name, snapshot) ?? {};
  if (second !== undefined || snapshot.data?.independent) return undefined;
  if (!link?.known) return leader;
  const { receiving, upstream = leader } = link.value;
  return receiving ? (upstream ?? undefined) : undefined;
}

/** Makes the source of a member's log keep it until `releaseLog`. If that is not possible, the change goes on with a warning. */
export async function keepLogFor(
  run: Run,
  name: string,
  snapshot: PolicySnapshot,
  source = logSourceOf(name, snapshot),
): Promise<void> {
  const { context, keptLogs } = run;
  const { profile, facts, partners = [] } = snapshot;
  const { keepLog } = restartOf(profile?.name);
  if (keepLog === undefined || source === undefined || !driverOf(profile!).runsScripts) return;
  if (keptLogs.get(name)?.source === source) return;
  await releaseLog(run, name);
  const { set } = partners.find((each) => each.facts.name === setNameOf(source))?.facts ?? facts;
  try {
    const dialog = await memberOf(context, set, profile!, source).open(keepLog(leaseScript()));
    keptLogs.set(name, { source, release: await keepLease(context.clock, dialog, 'intact') });
  } catch (error) {
    context.signal.throwIfAborted();
    const why = shortened((error as Error).message);
    context.warn(
      'fallback',
      `${source} cannot keep its log for ${name} (${why}). If it removes that log, ${name} needs a rebuild`,
    );
  }
}

/** Returns a warning if the log was not kept to the end. */
export async function releaseLog({ keptLogs }: Run, name: string): Promise<string | undefined> {
  const kept = keptLogs.get(name);
  keptLogs.delete(name);
  return kept?.release().then(
    () => undefined,
    ({ message }: Error) =>
      `${kept.source} did not keep its log for ${name} to the end (${shortened(message)}), so ${name} may need a rebuild`,
  );
}

/** Releases the logs of the members that have not come back. */
export async function releaseLogs(run: Run): Promise<void> {
  for (const name of [...run.keptLogs.keys()]) {
    const warning = await releaseLog(run, name);
    if (warning !== undefined && !run.context.signal.aborted) run.context.warn('unfinished', warning);
  }
}
