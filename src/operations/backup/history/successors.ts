// A migration gives a database another name, while runbooks keep the old one. So the new workload's backups leave an
// entry in the store that leads from the former claim to the new name. All of it is in its name, and it is never rewritten.

import type { Context } from '../../base/context.ts';
import { FORMER_UIDS_ANNOTATION } from '../../base/set-identity.ts';
import { originsOf } from '../../custody/migration/sides.ts';
import { claimsIn } from '../../custody/swap/rebind.ts';
import { unlessDenied } from '../access.ts';
import type { Backup } from '../format.ts';
import type { BackupStore, Listing } from '../stores/store.ts';

const PREFIX = 'successor.';

const entriesIn = async (store: BackupStore): Promise<readonly string[]> => [
  ...(await store.list(PREFIX).catch(unlessDenied<Listing>(new Map()))).keys(),
];

const claimUidsOf = ({ status }: Backup): readonly string[] => Object.values(status.inventory?.claimUids ?? {});

/** Records that this backup's workload has taken over the data of other claims, if it has. */
export async function recordSuccession(context: Context, store: BackupStore, saved: Backup): Promise<void> {
  const wanted = (await claimsIn(context, saved.metadata.namespace))
    .filter((claim) => claimUidsOf(saved).includes(claim.metadata.uid ?? '') && originsOf(claim).length > 0)
    .flatMap(({ metadata }) => metadata.annotations?.[FORMER_UIDS_ANNOTATION]?.split(',') ?? [])
    .map((uid) => `${PREFIX}${uid}.${saved.spec.statefulSet}.name`);
  const existing = wanted.length === 0 ? [] : await entriesIn(store);
  for (const name of wanted.filter((each) => !existing.includes(each)))
    await (await store.begin(name)).finish('# Perdure reads the name of this entry to find a migrated database.\n');
}

/** The other names under which this backup's database was backed up after a migration. */
export async function successorsOf(store: BackupStore, backup: Backup): Promise<readonly string[]> {
  const names = (await entriesIn(store)).flatMap((entry) => {
    const [, uid = '', name = ''] = /^([^.]+)\.(.+)\.name$/.exec(entry.slice(PREFIX.length)) ?? [];
    return claimUidsOf(backup).includes(uid) ? name : [];
  });
  return [...new Set(names)].filter((name) => name !== backup.spec.statefulSet);
}
