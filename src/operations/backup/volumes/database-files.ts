// An incremental backup of a database: restic copies its files while the database is in backup mode.
import { posix } from 'node:path';
import { allOf } from '../../../base/promises.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Container, Pod } from '../../base/observed.ts';
import type { FileBackup } from '../../databases/backup-profile.ts';
import { isWithin, type Survey } from '../../workload/survey.ts';
import type { Member } from '../../workload/transfer/member.ts';
import type { BackupStatus, StoredFile } from '../format.ts';
import { beginSnapshots, saveSnapshot } from './commands.ts';
import { readSnapshotsBack } from './read-back.ts';
import type { Into } from './save.ts';
import type { Session } from './session.ts';

/** The database's files as a mover sees them. */
interface FileLayout {
  readonly mounts: readonly { readonly volume: string; readonly claim: string }[];
  readonly paths: readonly string[];
  readonly excludedPaths: readonly string[];
}

/**
 * Maps the database's files to paths in a mover pod. Returns null unless a mover can see all of the database's files,
 * exactly as the database does.
 */
export function layoutOf(
  files: FileBackup,
  { data, mounts: seen }: Pick<Survey, 'data' | 'mounts'>,
  pod: Pod,
  container: Container,
  claims: readonly KubeObject[],
): FileLayout | null {
  const mounts = new Map<string, string>();
  const [paths, excludedPaths]: [string[], string[]] = [[], []];
  for (const { name: role, path, volume } of data.filter(({ name }) => !files.exceptRoles.includes(name))) {
    const mount = seen.find((each) => each.name === volume && isWithin(path, each.path));
    const claim = pod.spec.volumes?.find(({ name }) => name === volume)?.persistentVolumeClaim?.claimName;
    const isShareable = claims.some(
      ({ metadata, spec }) => metadata.name === claim && !spec.accessModes.includes('ReadWriteOncePod'),
    );
    const excluded = files.exclude[role] ?? [];
    const isCopied = (other: string): boolean =>
      other !== path && isWithin(other, path) && !excluded.some((name) => isWithin(other, `${path}/${name}`));
    const isComputed = container.volumeMounts?.some(({ name, subPathExpr }) => name === volume && subPathExpr);
    if (!mount || !claim || !isShareable || isComputed || seen.some((each) => isCopied(each.path))) return null;
    const inMover = posix.join(mount.name, mount.subPath ?? '', posix.relative(mount.path, path));
    mounts.set(mount.name, claim);
    paths.push(inMover);
    excludedPaths.push(...[...excluded, 'lost+found'].map((name) => `${inMover}/${name}`));
  }
  return { mounts: [...mounts].map(([volume, claim]) => ({ volume, claim })), paths, excludedPaths };
}

interface FileOrder {
  readonly files: FileBackup;
  readonly layout: FileLayout;
  readonly pod: Pod;
  readonly member: Member;
  /** Called when the database has left backup mode. */
  readonly onFixed: () => void;
}

export async function saveDatabaseFiles(
  session: Session,
  { files, layout, pod, member, onFixed }: FileOrder,
  { store, name, write }: Into,
): Promise<{ readonly data: StoredFile; readonly databaseFiles: NonNullable<BackupStatus['databaseFiles']> }> {
  const { context, movers } = session;
  const { mounts, paths, excludedPaths } = layout;
  context.report({ kind: 'step', step: 'start-mover', description: `start a mover beside ${member.name}` });
  const mover = await movers.start({ mounts, node: pod.spec.nodeName, readOnly: true });
  const backupMode = await member.open(files.hold);
  try {
    context.report({ kind: 'step', step: 'copy', description: `copy the files of ${member.name}` });
    await Promise.all([beginSnapshots(mover), backupMode.expect('started')]);
    const {
      entries: _,
      upload,
      ...snapshot
    } = await saveSnapshot(mover, {
      ...{
        host: `${pod.metadata.namespace}.${member.name}`,
        tags: store.repository!.tagsOf(name, 'snapshot.database'),
      },
      ...{ paths, excludedPaths, excludedNames: files.excludeNames },
    });
    backupMode.proceed();
    const state = await backupMode.expect('stopped');
    onFixed();
    const both = [
      write('data', { member, command: files.rest, values: { state } }),
      readSnapshotsBack(session, store.repository!, mover, [upload]),
    ] as const;
    // Let both tasks finish before throwing. On an error, the caller discards the backup at once, which would race with
    // a task that is still running.
    const [data] = await allOf(both);
    return { data, databaseFiles: { ...snapshot, volumes: mounts.map(({ volume }) => volume) } };
  } finally {
    backupMode.close();
  }
}
