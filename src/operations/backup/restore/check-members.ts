import { pause } from '../../base/context.ts';
import type { MemberFacts } from '../../base/member-facts.ts';
import { readAll, unlessForbidden } from '../../base/reads.ts';
import { confirmServing } from '../../custody/swap/confirm.ts';
import { isDisconnected, whySplit } from '../../members/health.ts';
import { responds } from '../../members/verdicts.ts';
import { queryWhole, relatedSets, workloadOf } from '../../workload/database.ts';
import { liveVersionOf, nameOf } from '../../workload/objects.ts';
import { CheckFailed } from './check-failed.ts';
import type { Run } from './run.ts';

/**
 * How long to wait for each replica to become Ready. This is long enough to see a crash loop. A replica that is copying
 * a large database can take longer, and the restore then ends unconfirmed.
 */
const WATCH_MS = 90_000;

/**
 * Checks that the restored leader accepts writes, and that all replicas of the database follow it. A leader with
 * synchronous replicas accepts no writes until they join.
 */
export async function checkMembers({ context, target, found }: Run): Promise<void> {
  const { namespace, set } = target;
  const check = { name: 'members', proves: 'placement' } as const;
  const shortfall = await confirmServing(context, set, WATCH_MS * Math.max(1, (set.spec.replicas ?? 1) - 1));
  if (shortfall === undefined)
    return void found.checks.push({
      ...check,
      result: 'passed',
      detail: 'every member is Ready, and leads or follows',
    });
  const advice = `See: perdure why sts/${set.metadata.name} -n ${namespace}`;
  if (!shortfall.isStarting) {
    context.warn('unfinished', 'synchronous commits may wait until every replica has joined');
    throw new CheckFailed([...found.checks, { ...check, result: 'failed', detail: `${shortfall.why}. ${advice}` }]);
  }
  const detail = `${shortfall.why} yet, and synchronous commits may wait for it. ${advice}`;
  found.checks.push({ ...check, result: 'unknown', detail });
  context.harm('wrong-result', detail);
}

/** Time for a failover manager to demote a former leader, and for a follower to connect. */
const DEMOTION_MS = 30_000;
const POLL_MS = 3000;

const mayBeApart = (member: MemberFacts): boolean =>
  isDisconnected(member) || (member.role === 'follower' && member.link?.known === false);

/** Each member gets its own files back. That brings back both leaders of a split database, and a broken follower. */
export async function checkNotSplit({ context, target: { namespace, set }, found }: Run): Promise<void> {
  const live = (await liveVersionOf(context, namespace, set)) ?? set;
  const isAlone = (set.spec.replicas ?? 1) === 1 && (await relatedSets(context, namespace, nameOf(set))).length === 0;
  if (isAlone) {
    const sets = await readAll(context.client, 'StatefulSet', namespace).catch(unlessForbidden);
    if (sets === null)
      context.harm('wrong-result', 'you may not list StatefulSets, so it is not known whether read replicas follow');
    return;
  }
  const { profile } = await workloadOf(context, live);
  for (const end = context.clock.monotonic() + DEMOTION_MS; ; await pause(context, POLL_MS)) {
    const data = profile && (await queryWhole(context, live, profile));
    const split = data && whySplit(data);
    const apart = data?.members.filter(mayBeApart) ?? [];
    const isUnread = profile !== undefined && !(data?.members.every(responds) && !data.absent?.length);
    const isSettling = Boolean(split) || apart.length > 0 || isUnread;
    if (isSettling && context.clock.monotonic() < end) continue;
    if (!split && isUnread)
      context.harm('wrong-result', 'not every member has answered, so it is not known whether several lead');
    for (const { name } of split ? [] : apart)
      context.harm(
        'wrong-result',
        `${name} has its files back, but is not seen to follow the leader. See: perdure why pod/${name} -n ${namespace}`,
      );
    if (!split) return;
    const detail = `${split.message}. To keep this data, run the restore again with --no-verify, and rebuild all leaders but one`;
    throw new CheckFailed([...found.checks, { name: 'members', proves: 'placement', result: 'failed', detail }]);
  }
}
