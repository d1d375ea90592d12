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

async function liveWorkload(context: Context, namespace: string, manifest: KubeObject) {
  const live = await liveVersionOf(context, namespace, manifest);
  return live && workloadOf(context, typed(live));
}

export async function loginsToKeep(context: Context, set: VolumeSet): Promise<LoginsToKeep> {
  const workload = await liveWorkload(context, set.namespace, replacedIn(set));
  if (!workload) return { before: undefined, withSecrets: [] };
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
