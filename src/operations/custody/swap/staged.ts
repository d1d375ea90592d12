// Deletes what a restore has prepared for a swap.

import type { Context } from '../../base/context.ts';
import { nameOf } from '../../workload/objects.ts';
import { untilCleanedUp, untilGone } from '../../workload/pods/wait.ts';
import { deleteIfMarked } from '../created.ts';
import { neverServed } from '../permits.ts';
import type { RestoreRecord } from '../record.ts';
import { forgetSecrets, setsIn } from '../volume-sets/store.ts';
import { releaseSet } from './release.ts';

type Leftovers = Pick<RestoreRecord, 'token' | 'created' | 'swap'>;

/** Deletes the restore's pods, and then its temporary objects of the resource types in `resources`. */
export async function deleteTemporary(
  context: Context,
  { token, created, swap }: Leftovers,
  resources: readonly string[],
  wait = untilGone,
): Promise<void> {
  for (const resource of ['pods', ...resources])
    for (const each of created.filter(({ target }) => target.resource === resource))
      if (
        (resource === 'pods' || each.name.endsWith(`-${swap?.staged}`)) &&
        (await deleteIfMarked(context, each, token))
      )
        await wait(context, each.target, each.name);
}

/**
 * Deletes the volumes and objects that a restore prepared for a swap. Call this only when the workload has no
 * unfinished swap.
 */
export async function discardStaged(
  context: Context,
  namespace: string,
  workload: string,
  state: Leftovers,
): Promise<void> {
  await deleteTemporary(context, state, ['persistentvolumeclaims', 'configmaps', 'secrets'], untilCleanedUp);
  const sets = (await setsIn(context, namespace)).filter((each) => nameOf(each.workload) === workload);
  for (const set of sets.filter(({ phase }) => phase === 'staged')) await releaseSet(context, set, neverServed(set));
  const id = state.swap?.kept;
  if (id && !sets.some((each) => each.id === id)) await forgetSecrets(context, namespace, id);
}
