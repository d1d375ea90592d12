// Whether a backup can restore all that an older one could.
import type { Backup } from './format.ts';

const uidsOf = ({ status }: Backup) => status.inventory?.claimUids ?? {};
const identityOf = ({ status }: Backup): string | undefined => status.contents?.identity ?? status.log?.database;

/** By the database's own ID. Without one, neither backup's member may have had a claim replaced between the two. */
function isSameDatabase(newer: Backup, older: Backup): boolean {
  if (identityOf(newer) !== undefined && identityOf(older) !== undefined)
    return identityOf(newer) === identityOf(older);
  const isOfOtherMember = (claim: string): boolean =>
    claim.replace(/\d+$/, '').endsWith(`-${older.spec.statefulSet}-`) &&
    ![newer, older].some(({ spec }) => claim.endsWith(`-${spec.member}`));
  return Object.keys({ ...uidsOf(newer), ...uidsOf(older) }).every(
    (claim) => isOfOtherMember(claim) || uidsOf(newer)[claim] === uidsOf(older)[claim],
  );
}

function hasDatabaseOf(newer: Backup, older: Backup): boolean {
  const isEmptied = newer.status.contents?.total === 0 && older.status.contents?.total !== 0;
  return newer.spec.method === undefined && !isEmptied && isSameDatabase(newer, older);
}

/** An empty volume has one entry, its root. */
const hasVolumesOf = (newer: Backup, older: Backup): boolean =>
  (older.status.volumes ?? []).every(
    ({ claim, entries }) =>
      uidsOf(newer)[claim] === uidsOf(older)[claim] &&
      newer.status.volumes?.some((each) => each.claim === claim && (each.entries > 1 || entries <= 1)),
  );

const secretsOf = ({ status }: Backup): readonly string[] =>
  status.inventory?.saved.filter((name) => name.startsWith('Secret ')) ?? [];

const hasData = ({ spec, status }: Backup): boolean => spec.method === undefined || (status.volumes?.length ?? 0) > 0;

/** Each argument is the backup of one workload, or the parts of an application's. */
export const replaces = (newerParts: readonly Backup[], olderParts: readonly Backup[]): boolean =>
  olderParts
    .filter(hasData)
    .every((older) =>
      newerParts.some(
        (newer) =>
          newer.spec.uid === older.spec.uid &&
          (older.spec.method !== undefined || hasDatabaseOf(newer, older)) &&
          hasVolumesOf(newer, older) &&
          !newer.status.inventory?.notSaved.some(({ name }) => secretsOf(older).includes(name)),
      ),
    );
