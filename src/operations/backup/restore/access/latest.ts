// An older backup has older Secrets and NetworkPolicies. If its namespace is lost, the last that the store has of them
// are the closest to the present ones.
import type { KubeObject } from '../../../../schema/object.ts';
import type { Context } from '../../../base/context.ts';
import { nameOf } from '../../../workload/objects.ts';
import { backupsOfSet } from '../../catalog.ts';
import { isLater } from '../../history/windows.ts';
import { piecesOfLog } from '../../log-pieces.ts';
import { hasValues } from '../../secret-outlines.ts';
import { openBackup, type StoredBackup } from '../../stored.ts';
import { isPolicy } from './network.ts';

/** The manifests of later backups and log pieces of the same workload, the newest first. */
export async function laterManifests(
  context: Context,
  { store, backup }: StoredBackup,
  keyFile: string | undefined,
): Promise<readonly (readonly KubeObject[])[]> {
  try {
    const [newest = backup] = await backupsOfSet(store, backup.spec);
    const last = (await piecesOfLog(store, newest)).at(-1);
    const names = [last?.name ?? [], newest.metadata.name].flat().filter((name) => name !== backup.metadata.name);
    const opened = await Promise.all(names.map((name) => openBackup(store, name, keyFile)));
    return opened
      .filter((each) => !each.isEdited && isLater(each.backup.status.holdsUntil, backup.status.holdsUntil))
      .sort((a, b) => (isLater(a.backup.status.holdsUntil, b.backup.status.holdsUntil) ? -1 : 1))
      .map(({ manifests }) => manifests);
  } catch (error) {
    context.signal.throwIfAborted();
    context.warn(
      'next-step',
      `check the restored Secrets and NetworkPolicies, because their latest versions cannot be read: ${(error as Error).message}`,
    );
    return [];
  }
}

/** Manifests without any policy may be those of a run that could not read them. */
export function withLatestPolicies(own: readonly KubeObject[], later: readonly (readonly KubeObject[])[]) {
  const policies = later.find((each) => each.some(isPolicy))?.filter(isPolicy);
  return policies === undefined ? own : [...policies, ...own.filter((each) => !isPolicy(each))];
}

/** A key that the latest version lacks stays, because the backup's pod template may need it. */
export function withLatestSecrets(own: readonly KubeObject[], later: readonly (readonly KubeObject[])[]) {
  const secrets = later.flat().filter(hasValues);
  return own.map((saved) => {
    const latest = hasValues(saved) && secrets.find((each) => nameOf(each) === nameOf(saved));
    return latest ? { ...latest, data: { ...saved.data, ...latest.data } } : saved;
  });
}
