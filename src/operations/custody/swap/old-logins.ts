// Kept volumes have the logins of their time. Those that have changed since can only be seen once the volumes serve.
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import { listed } from '../../base/text.ts';
import { workloadOf } from '../../workload/database.ts';
import { changedUsers, type Logins, onlyIn, readLogins, reportLostSafeguards, usersOf } from '../../workload/logins.ts';
import { liveVersionOf, typed } from '../../workload/objects.ts';
import { usersWithSecrets } from '../../workload/passwords.ts';
import type { VolumeSet } from './volume-set.ts';

async function liveWorkload(context: Context, namespace: string, manifest: KubeObject) {
  const live = await liveVersionOf(context, namespace, manifest);
  return live && workloadOf(context, typed(live));
}

/** The logins of the database in service. Undefined if the volumes bring back their own Secrets, or another database. */
export async function loginsToKeep(context: Context, set: VolumeSet): Promise<Logins | undefined> {
  if (set.migration !== undefined || set.objects.some(({ kind }) => kind === 'Secret')) return undefined;
  const workload = await liveWorkload(context, set.namespace, set.workload);
  return workload ? readLogins(context, workload) : undefined;
}

export async function reportOldLogins(context: Context, namespace: string, manifest: KubeObject, before: Logins) {
  const workload = await liveWorkload(context, namespace, manifest);
  const after = workload && (await readLogins(context, workload));
  if (!workload || !after) return;
  reportLostSafeguards(context, before, after);
  const withSecrets = await usersWithSecrets(context, workload);
  const changed = new Set([...changedUsers(before, after), ...usersOf(onlyIn(after, before))]);
  const users = [...changed].filter((user) => !withSecrets.includes(user));
  if (users.length > 0)
    context.harm(
      'exposed-data',
      `these volumes have an earlier login of ${listed(users, 8)}. Repeat its later changes`,
    );
}
