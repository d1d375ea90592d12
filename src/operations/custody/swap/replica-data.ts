// Finds data that a replica would discard when it restarts. A swap stops every member, so such data is lost even though
// the old volumes are kept.
import type { Context } from '../../base/context.ts';
import type { MemberFacts, SetDataFacts } from '../../base/member-facts.ts';
import { isDisconnected, whySplit, whyUnique } from '../../members/health.ts';
import { queryWhole, relatedSets, type Workload, workloadOf } from '../../workload/database.ts';

/** Returns a message if a replica is known to have data that a restart would discard. */
export function whyRestartLoses(report: MemberFacts): string | undefined {
  const { name, role, link, soleCopies } = report;
  if (role !== 'follower') return undefined;
  if (link?.known && link.value.receiving && !link.value.applying)
    return `replay has failed or is paused on ${name}, so it may hold data that was deleted since`;
  return soleCopies?.known && soleCopies.value.volatile ? whyUnique(report)?.message : undefined;
}

function doubtAbout(report: MemberFacts): string | undefined {
  const { name, role, link, soleCopies } = report;
  if (role === null || (role === 'follower' && (link?.known === false || soleCopies?.known === false)))
    return `it is not known whether ${name} has data that a restart would discard`;
  if (role !== 'follower' || whyRestartLoses(report) !== undefined) return undefined;
  if (isDisconnected(report) || (link?.known && link.value.delayed))
    return `${name} is disconnected or delayed, so it may hold data that was deleted since. It loses that data when it catches up`;
  return whyUnique(report)?.message;
}

/**
 * Lists signs that the members' data differs. Unlike `whyRestartLoses`, these cause only warnings, because a broken
 * database must remain restorable.
 */
export function replicaWarnings(data: SetDataFacts): readonly string[] {
  const split = whySplit(data);
  return [
    ...(split === null ? [] : [`${split.message}. Each may have writes that the others lack`]),
    ...(data.independent ? ['the members do not replicate each other, so each has data that the others lack'] : []),
    ...data.members.flatMap((each) => doubtAbout(each) ?? []),
  ];
}

/**
 * Queries the members, and returns the first result of `whyRestartLoses`. The profile in `given` is used only if the
 * workload's own cannot be determined.
 */
export async function examineReplicas(context: Context, given: Workload): Promise<string | undefined> {
  const { set } = given;
  const { namespace = '', name = '' } = set.metadata;
  if ((set.spec.replicas ?? 1) < 2 && (await relatedSets(context, namespace, name)).length === 0) return undefined;
  const { profile } = await workloadOf(context, set).catch(({ message }: Error) => {
    context.signal.throwIfAborted();
    if (given.profile === undefined)
      context.warn(
        'guarded',
        `it is not known whether a replica has data that a restart would discard (${message}). The present data of every member is kept`,
      );
    return given;
  });
  if (profile === undefined || profile.verdicts) return undefined;
  const data = await queryWhole(context, set, profile);
  for (const warning of replicaWarnings(data))
    context.warn('guarded', `${warning}. The present data of every member is kept`);
  return data.members.flatMap((each) => whyRestartLoses(each) ?? [])[0];
}
