import { failedTo } from '../../base/context.ts';
import type { Mover } from '../../movers/mover.ts';
import type { Repository } from '../stores/store.ts';
import { countBlobsBeyond, readNewPacks, readWholeSnapshots, type Upload } from './commands.ts';
import type { Session } from './session.ts';

/**
 * Proves that the restic repository holds the data of the new snapshots.
 *
 * Reading the newly uploaded packs is not enough, because restic reuses blobs that the repository already has. A reused
 * blob may be unverified: it may come from a run that failed, was killed or is still going.
 *
 * To detect such reuse, count the blobs that are in the new snapshots but in no previously verified snapshot. If the
 * count differs from the number of blobs that this run uploaded, read the new snapshots in full.
 */
export async function readSnapshotsBack(
  { context, provenSnapshots, trustsEarlierBackups }: Session,
  repository: Repository,
  mover: Mover,
  uploads: readonly Upload[],
): Promise<void> {
  const snapshots = uploads.map(({ snapshot }) => snapshot);
  const earlier = trustsEarlierBackups ? uploads.flatMap(({ host }) => repository.lastFinishedSnapshots(host)) : [];
  const proven = [...new Set([...earlier, ...provenSnapshots])];
  await readNewPacks(mover);
  const uploaded = uploads.reduce((sum, { blobs }) => sum + blobs, 0);
  if ((await countBlobsBeyond(mover, proven, snapshots)) !== uploaded) {
    context.report({ kind: 'step', step: 'read-back', description: 'read the reused data back too' });
    await readWholeSnapshots(mover, snapshots).catch(
      failedTo(
        context,
        'the copy reuses data that cannot be read. Run restic check --read-data, and repair what it reports',
      ),
    );
  }
  provenSnapshots.push(...snapshots);
}
