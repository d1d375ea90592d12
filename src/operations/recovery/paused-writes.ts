// A restore holds the writes of a database without persistence, from its backup until its stop. If the command dies in
// between, that pause would last for minutes.

import type { Context } from '../base/context.ts';
import type { StatefulSet } from '../base/observed.ts';
import { pauseWritesOf } from '../databases/day-two.ts';
import { workloadOf } from '../workload/database.ts';
import { nameOf } from '../workload/objects.ts';
import { podsIn } from '../workload/pods/claims.ts';
import { memberOf } from '../workload/transfer/member.ts';
import { runningPods } from '../workload/workload.ts';

export async function mayHavePausedWrites(context: Context, set: StatefulSet): Promise<boolean> {
  const { profile } = await workloadOf(context, set);
  return profile !== undefined && pauseWritesOf(profile.name) !== undefined;
}

/** Call it under the restore's lock, so that the command cannot go on to stop the members. */
export async function resumeWrites(context: Context, set: StatefulSet | null): Promise<void> {
  if (set === null || set.spec.replicas === 0) return;
  const { profile } = await workloadOf(context, set);
  const command = profile && pauseWritesOf(profile.name);
  if (profile === undefined || command === undefined) return;
  const members = runningPods(set, await podsIn(context, set.metadata.namespace ?? '')).map(nameOf);
  const resume = (name: string): Promise<unknown> =>
    memberOf(context, set, profile, name)
      .text(command, { seconds: 0 })
      .catch(({ message }: Error) =>
        context.warn('unfinished', `${name} may hold its writes for a few more minutes: ${message}`),
      );
  await Promise.all(members.map(resume));
}
