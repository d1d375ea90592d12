// A database may archive its own log, as PostgreSQL does with `archive_mode`. A restore in place keeps that on. The
// restored data then needs a later term than any in the archive, or its files would collide with those.
import type { Context } from '../../base/context.ts';
import { refuseUnlessAccepted } from '../../custody/risks.ts';
import { clusterAccess } from '../../workload/cluster-access.ts';
import type { Backup } from '../format.ts';
import { currentOf } from './in-place.ts';
import type { Target } from './target.ts';

/**
 * The latest term in the database's own archive. Undefined if the restored database must not write to one.
 * @throws OperationError if an archive would end because that term is unknown
 */
export async function lastArchivedTerm(context: Context, target: Target, { status }: Backup) {
  const { profile, commands, replacesSource } = target;
  const archives = commands?.archivesItself?.(status.inventory?.settings ?? {});
  const set = archives && replacesSource ? await currentOf(context, target) : null;
  if (set === null || profile === undefined) return undefined;
  const { members } = await clusterAccess(context, set, profile).facts();
  const terms = members.flatMap(({ term }) => term ?? []);
  if (members.some(({ role, term }) => role === 'leader' && term !== null)) return Math.max(...terms);
  refuseUnlessAccepted(
    context,
    'side-effects',
    'the database archives its own log, and no leader can say where that archive ends. The restore would have to turn archiving off',
  );
  return undefined;
}
