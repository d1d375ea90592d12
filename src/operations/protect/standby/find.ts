import { SERVICE_ACCOUNTS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { readRecord } from '../../backup/standby/record.ts';
import type { Context } from '../../base/context.ts';
import { nullIfMissing, unlessForbidden } from '../../base/reads.ts';
import { STANDBYS, type Standby } from '../../base/standby.ts';
import { identityIn } from '../identity.ts';
import type { RecoverySource } from '../recovery-source.ts';
import { caText } from '../store-access.ts';

export const isSameStore = (a: string, b: string): boolean => a.replace(/\/+$/, '') === b.replace(/\/+$/, '');

/** The Standby of a StatefulSet. After a migration, it still has the former name. */
export async function standbyOf(context: Context, namespace: string, workload: string): Promise<Standby | undefined> {
  const list = await context.client
    .list<Standby>({ ...STANDBYS, namespace })
    .catch(nullIfMissing)
    .catch(unlessForbidden);
  for (const each of list?.items ?? [])
    if (each.metadata.name === workload || (await readRecord(context, each))?.workload === workload) return each;
  return undefined;
}

/** How the Standby's Jobs reach the store. Those of the promoted database's schedule do the same. */
export async function jobAccessOf(
  { client }: Context,
  { metadata, spec }: Standby,
): Promise<RecoverySource['jobAccess']> {
  const accounts = { ...SERVICE_ACCOUNTS, namespace: metadata.namespace ?? '' };
  const account = await client.get<KubeObject>(accounts, spec.serviceAccountName).catch(nullIfMissing);
  return {
    credentialsSecret: spec.credentialsSecret,
    storeCa: spec.storeCA && caText(spec.storeCA),
    identity: identityIn(spec.store, account?.metadata.annotations),
  };
}
