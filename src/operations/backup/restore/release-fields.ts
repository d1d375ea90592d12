import type { Target as ApiTarget } from '../../../client/client.ts';
import { targetOf } from '../../../client/target-of.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { isStatus } from '../../../schema/status.ts';
import type { Context } from '../../base/context.ts';
import { DATA_POLICIES } from '../../base/data-policy.ts';
import { isMissing } from '../../base/reads.ts';
import { isMarked } from '../../custody/created.ts';
import { DATA_PROFILES } from '../../databases/profile.ts';
import { managersOf } from '../field-managers.ts';
import { FIELD_MANAGER } from './existing.ts';
import type { Target } from './target.ts';

/**
 * Restores the `managedFields` that the objects had when they were backed up. Otherwise the restore would own their
 * fields. The next server-side apply by Helm or a GitOps controller would then report conflicts, and would not remove
 * fields that a new chart has dropped.
 */
export async function releaseFields({ client, warn }: Context, target: Target, token: string): Promise<void> {
  const { namespace, objects, set, storage, fieldManagers } = target;
  const custom = new Map<string, ApiTarget>([
    ['DataProfile', DATA_PROFILES],
    ['DataPolicy', { ...DATA_POLICIES, namespace }],
  ]);
  for (const object of [...objects, ...storage.newClaims, ...storage.otherClaims, set]) {
    const {
      kind = '',
      metadata: { name = '' },
    } = object;
    const where = custom.get(kind) ?? targetOf({ ...object, metadata: { namespace } });
    if (where === null) continue;
    // Treat Forbidden as missing: a user who cannot read the object did not restore it either.
    const live = await client.get<KubeObject>(where, name).catch((error: unknown) => {
      if (isMissing(error) || isStatus(error, 'Forbidden')) return null;
      throw error;
    });
    if (live === null) continue;
    const others = managersOf(live).filter(({ manager }) => manager !== FIELD_MANAGER);
    const isCreated = isMarked(live, token);
    if (!isCreated && others.length === managersOf(live).length) continue;
    // An object that existed before the restore keeps its current field managers instead of getting the saved ones.
    const managedFields = isCreated || others.length === 0 ? (fieldManagers.get(`${kind}/${name}`) ?? []) : others;
    if (managedFields.length === 0) continue;
    await client
      .patch(where, name, 'merge', { metadata: { managedFields } })
      .catch((error: Error) =>
        warn('fallback', `a server-side apply of ${kind} ${name} may report conflicts: ${error.message}`),
      );
  }
}
