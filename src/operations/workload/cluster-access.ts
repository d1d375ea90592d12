import { type Context, unlessCancelled } from '../base/context.ts';
import type { StatefulSet } from '../base/observed.ts';
import type { ClusterAccess } from '../databases/cluster-backup.ts';
import { credentialsIn, type DataProfile, memberTransport, queryDatabase } from '../members/index.ts';
import { type DatabaseAccess, openSession } from '../members/session.ts';
import { podsIn } from './pods/claims.ts';
import { until } from './pods/wait.ts';
import { memberOf } from './transfer/member.ts';
import { runningPods } from './workload.ts';

/**
 * The timeout for a query to a member. It is longer than the timeout used during rollouts, because a backup can afford
 * to wait for a busy member.
 */
const ANSWER_MS = 20_000;

/**
 * Returns a `DatabaseAccess` for querying the StatefulSet's database. It covers only the pods that are running at the
 * time of this call.
 */
export async function databaseAccess(
  context: Context,
  set: StatefulSet,
  profile: DataProfile,
  partners: readonly StatefulSet[] = [],
): Promise<DatabaseAccess> {
  const { client, clock } = context;
  const { namespace = '' } = set.metadata;
  const pods = await podsIn(context, namespace);
  const running = (each: StatefulSet) => ({ set: each, pods: runningPods(each, pods) });
  return {
    sets: [running(set), ...partners.map(running)],
    profile,
    transport: memberTransport(client, clock, ANSWER_MS, context),
    credentials: () => credentialsIn(client, namespace, profile.connection ?? {}),
  };
}

/** The StatefulSet that a member belongs to. */
export const setOf = (member: string, { set, partners }: Pick<ClusterAccess, 'set' | 'partners'>): StatefulSet =>
  partners.find(({ metadata }) => metadata.name === member.replace(/-\d+$/, '')) ?? set;

export function clusterAccess(
  context: Context,
  set: StatefulSet,
  profile: DataProfile,
  partners: readonly StatefulSet[] = [],
): ClusterAccess {
  const { clock, signal, note, warn, harm } = context;
  const current = (): Promise<DatabaseAccess> => databaseAccess(context, set, profile, partners);
  return {
    set,
    partners,
    note,
    warn,
    harm,
    session: async () => openSession(await current(), 'action'),
    facts: async () =>
      unlessCancelled(
        signal,
        queryDatabase(await current(), () => clock.now()),
      ),
    text: (member, command, values) =>
      memberOf(context, setOf(member, { set, partners }), profile, member).text(command, values),
    until: (what, isDone, withinMs) => until(context, what, isDone, withinMs),
    progress: (reason) => context.report({ kind: 'waiting', reason }),
  };
}
