import { failedTo, OperationError, unlessCancelled } from '../../base/context.ts';
import { counted } from '../../base/text.ts';
import { flagFor } from '../../custody/risks.ts';
import { withProgress } from '../../workload/transfer/progress.ts';
import { snapshotsOf } from '../description.ts';
import { type Input, mayLoadDirectly } from '../direct/load.ts';
import { isLater } from '../history/windows.ts';
import { isPartner } from '../joint.ts';
import { hasSourceChecksum, NO_SOURCE_CHECKSUM } from '../old-formats.ts';
import type { CorruptBackup, StoredBackup } from '../stored.ts';
import { dataIn } from './input.ts';
import type { Run } from './run.ts';

type Planned = Omit<Run, 'journal'>;

function filesOf({ stored, pieces, target }: Planned): readonly Input[] {
  const { backup } = stored;
  const hasData = backup.spec.method === undefined && !isPartner(backup);
  return [
    ...(hasData ? [stored, ...pieces] : []).map(dataIn),
    ...(hasData ? (backup.status.files ?? []) : []).map((file) => ({ of: stored, file })),
    ...(backup.status.volatile ? [{ of: stored, file: backup.status.volatile.file }] : []),
    ...target.volumes.flatMap(({ saved: { archive } }) => (archive ? { of: stored, file: archive } : [])),
  ];
}

/**
 * Whether the checksums are verified as the data is loaded, which saves a download. That is too late if data has been
 * overwritten by then, in this workload or in another of its application.
 */
export function verifiesWhileLoading(planned: Planned): boolean {
  const { context, target, stored } = planned;
  const { reusesVolumes, replacesWorkload } = target.mode;
  const mayOverwrite = reusesVolumes || (replacesWorkload && target.peers.length > 0);
  // restic checks a database's files as it restores them, so the rest of that backup gains nothing from an earlier check.
  const hasSnapshot = stored.backup.status.databaseFiles !== undefined;
  return !mayOverwrite && (hasSnapshot || mayLoadDirectly(context, filesOf(planned)));
}

/** Verifies the files that have not been verified yet, so that a damaged backup never becomes a database. */
export async function checkChecksums(run: Run): Promise<void> {
  const { context, stored, pieces, target, found } = run;
  const { backup, store, address } = stored;
  const files = filesOf(run);
  async function* unverified(): AsyncGenerator<Buffer> {
    for (const { of, file } of files.filter((each) => !each.of.verified.has(each.file.file)))
      if (of.checkInStore === undefined) yield* of.stored(file);
      else await unlessCancelled(context.signal, of.checkInStore(file));
  }
  const total = files.reduce((sum, { file }) => sum + file.bytes, 0);
  for await (const _ of withProgress(context, unverified(), total));
  const snapshots = snapshotsOf(backup);
  for (const snapshot of snapshots) {
    if (!(await store.repository?.has(snapshot)))
      throw new OperationError(`${address} is incomplete: snapshot ${snapshot} is missing`);
    // restic checks a snapshot while restoring it. That is too late for a restore that overwrites the existing data, so
    // such a restore verifies the snapshot up front.
    if (target.mode.reusesVolumes)
      await store.repository?.verify(snapshot).catch(failedTo(context, `${address} is corrupt`));
  }
  const restored = [backup.status.databaseFiles, ...target.volumes.map(({ saved }) => saved.restic)].filter(Boolean);
  if (files.length + restored.length === 0) return;
  const unproven = [stored, ...pieces].some((each) => !hasSourceChecksum(each.backup));
  const details = [
    ...(files.length > 0 ? [`${total} bytes match the SHA-256 that was recorded`] : []),
    ...(restored.length > 0
      ? [`restic checks the data of ${counted(restored.length, 'snapshot')} as it restores it`]
      : []),
  ];
  found.checks.unshift({
    name: 'checksum',
    proves: 'bytes',
    result: unproven ? 'unknown' : 'passed',
    detail: unproven ? `unchanged since it was stored, but ${NO_SOURCE_CHECKSUM}` : details.join('; '),
  });
}

/** Says how to restore without a corrupt backup or log piece. */
export function wayAround({ address }: CorruptBackup, base: StoredBackup, pieces: readonly StoredBackup[]): string {
  const index = pieces.findIndex((piece) => piece.address === address);
  if (index < 0)
    return `a restore by the workload's name now uses an earlier backup, if there is one whose log reaches as far. See: perdure backup list ${base.store.address('')}`;
  const time = pieces[index - 1]?.backup.status.log?.time;
  return time !== undefined && isLater(time, base.backup.status.endedAt)
    ? `to replay the log up to the corrupt piece, pass --at ${time} ${flagFor('other-data')}`
    : `to restore the backup without its log, name it in full and omit --at: ${base.address}`;
}
