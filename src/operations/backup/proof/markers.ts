// Start scripts leave a marker file, such as Bitnami's `.user_scripts_initialized`, once they have seeded a database. A
// restore recreates these files. Otherwise the first start would run the seed again, on the restored data.

import { posix } from 'node:path';
import { familiesOf, pathsOf } from '../../databases/conventions.ts';
import { DATABASES } from '../../databases/index.ts';
import { shell } from '../../databases/shell/script.ts';
import { isWithin, type Survey } from '../../workload/survey.ts';
import { type Member, rowsOf } from '../../workload/transfer/member.ts';
import script from './markers.sh?raw' with { type: 'text' };

const KNOWN = pathsOf(DATABASES.flatMap(familiesOf), 'markers');
const RECORDS_SETUP = /(^|[._-])(initiali[sz]ed|seeded|provisioned|populated|migrated|imported|done|completed?)$/i;
/** Files about a process, or about the membership of a cluster, which a restore sets up differently. */
const OF_SOURCE = /lock|pid|^\.nfs|^\.perdure|repl|slave|standby|clone|join|cluster|bootstrap$/i;

/** Whether a file is a marker: that of a known image, hidden and empty, or small and named after a finished setup. */
const isMarker = (name: string, isEmpty: boolean): boolean =>
  KNOWN.includes(name) || ((RECORDS_SETUP.test(name) || (isEmpty && name.startsWith('.'))) && !OF_SOURCE.test(name));

/** The database's directories, and the directories above them on the same volume. */
function directoriesOf({ data, mounts }: Pick<Survey, 'data' | 'mounts'>): readonly string[] {
  const directories = new Set<string>();
  for (const { path } of data) {
    const mount = mounts.find((each) => isWithin(path, each.path));
    for (let each = path; mount && each !== '/' && isWithin(each, mount.path); each = posix.dirname(each))
      directories.add(each);
  }
  return [...directories];
}

/** Returns the paths of the marker files that lie with the database's files. */
export async function findMarkers(member: Member, survey: Pick<Survey, 'data' | 'mounts'>): Promise<readonly string[]> {
  const rows = rowsOf(await member.text(shell([script], 'list', ...directoriesOf(survey))));
  return rows.flatMap(([size, path = '']) => (isMarker(posix.basename(path), size === 'empty') ? path : []));
}

/** Creates the marker files, empty. Their contents are not saved, because `backup.yaml` is not encrypted. */
export async function createMarkers(loader: Member, paths: readonly string[]): Promise<void> {
  if (paths.length > 0) await loader.text(shell([script], 'create', ...paths));
}
