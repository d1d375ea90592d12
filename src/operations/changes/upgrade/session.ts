import type { Context } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import type { Session } from '../../databases/driver.ts';
import { credentialsIn, type DataProfile, memberTransport, runningOf } from '../../members/index.ts';
import { openSession } from '../../members/session.ts';
import type { PolicySnapshot } from '../../policy/snapshot.ts';
import { podsIn } from '../../workload/pods/claims.ts';

export type Sets = readonly [StatefulSet, ...StatefulSet[]];

export const allSets = ({ facts, partners = [] }: PolicySnapshot): Sets => [
  facts.set,
  ...partners.map((each) => each.facts.set),
];

/** Opens a session with the running members of a database's StatefulSets. */
export async function sessionWith(context: Context, [first, ...rest]: Sets, profile: DataProfile): Promise<Session> {
  const { client, clock } = context;
  const namespace = first.metadata.namespace ?? '';
  const pods = await podsIn(context, namespace);
  const running = (set: StatefulSet) => ({ set, pods: runningOf(set, pods) });
  const access = {
    profile,
    transport: memberTransport(client, clock, undefined, context),
    sets: [running(first), ...rest.map(running)] as const,
    credentials: () => credentialsIn(client, namespace, profile.connection ?? {}),
  };
  return openSession(access, 'action');
}
