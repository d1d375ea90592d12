// Kept volumes have the logins of their time. Those that have changed since can only be seen once the volumes serve.
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import { reportOldAccess } from '../../workload/compare-logins.ts';
import { workloadOf } from '../../workload/database.ts';
import { hasLogins, type Logins, readLogins } from '../../workload/logins.ts';
import { liveVersionOf, typed } from '../../workload/objects.ts';
import { usersWithSecrets } from '../../workload/passwords.ts';
import type { VolumeSet } from './volume-set.ts';

interface LoginsToKeep {
  /** Undefined if the database in service could not be asked. */
  readonly before: Logins | undefined;
}

async function liveWorkload(context: Context, namespace: string, manifest: KubeObject) {
  const live = await liveVersionOf(context, namespace, manifest);
  return live && workloadOf(context, typed(live));
}

/** Undefined if the volumes bring back their own Secrets, or another database. */
export async function loginsToKeep(context: Context, set: VolumeSet): Promise<LoginsToKeep | undefined> {
  if (set.migration !== undefined || set.objects.some(({ kind }) => kind === 'Secret')) return undefined;
  const workload = await liveWorkload(context, set.namespace, set.workload);
  return { before: workload ? await readLogins(context, workload) : undefined };
}

export async function reportOldLogins(
  context: Context,
  namespace: string,
  manifest: KubeObject,
  { before }: LoginsToKeep,
): Promise<void> {
  const workload = await liveWorkload(context, namespace, manifest);
  if (!workload || !hasLogins(workload)) return;
  const withSecrets = await usersWithSecrets(context, workload);
  reportOldAccess(context, {
    before,
    after: await readLogins(context, workload),
    isDescendant: true,
    hasSecret: (user) => withSecrets.includes(user),
  });
}
