// Kept volumes have the logins of their time. Those that have changed since can only be seen once the volumes serve.
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import { standsFor } from '../../databases/account-driver.ts';
import { reportOldAccess } from '../../workload/compare-logins.ts';
import { workloadOf } from '../../workload/database.ts';
import { hasLogins, type Logins, readLogins } from '../../workload/logins.ts';
import { liveVersionOf, typed } from '../../workload/objects.ts';
import { usersWithSecrets } from '../../workload/passwords.ts';
import type { VolumeSet } from '../volume-sets/set.ts';
import { replacedIn } from '../volume-sets/set.ts';

interface LoginsToKeep {
  /** Undefined if the database in service could not be asked. */
  readonly before: Logins | undefined;
  /** The users whose passwords were in its Secrets. */
  readonly withSecrets: readonly string[];
}

const UNKNOWN: LoginsToKeep = { before: undefined, withSecrets: [] };

async function liveWorkload(context: Context, namespace: string, manifest: KubeObject) {
  const live = await liveVersionOf(context, namespace, manifest);
  return live && workloadOf(context, typed(live));
}

/**
 * The logins of the database that `set` replaces. `set` is undefined if an earlier run has finished the swap. Returns
 * undefined if `set` only undoes a swap, because no database has been in service since it left.
 */
export async function loginsToKeep(
  context: Context,
  set: VolumeSet | undefined,
  sets: readonly VolumeSet[],
): Promise<LoginsToKeep | undefined> {
  if (set === undefined) return UNKNOWN;
  if (set.phase === 'swapping') return undefined;
  // What an interrupted run had read is lost with it, and the database that it asked has stopped.
  const isResumed = sets.some((each) => each.phase === 'swapping' && each.incomingId === set.id);
  const workload = isResumed ? null : await liveWorkload(context, set.namespace, replacedIn(set));
  if (!workload) return UNKNOWN;
  return { before: await readLogins(context, workload), withSecrets: await usersWithSecrets(context, workload) };
}

export async function reportOldLogins(
  context: Context,
  namespace: string,
  manifest: KubeObject,
  kept: LoginsToKeep,
): Promise<void> {
  const workload = await liveWorkload(context, namespace, manifest);
  if (!workload || !hasLogins(workload)) return;
  const withSecrets = [...kept.withSecrets, ...(await usersWithSecrets(context, workload))];
  reportOldAccess(context, {
    before: kept.before,
    after: await readLogins(context, workload),
    isDescendant: true,
    hasSecret: (user) => withSecrets.some((each) => standsFor(each, user)),
  });
}
