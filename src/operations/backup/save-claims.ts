import { type Context, OperationError } from '../base/context.ts';
import { detail, listed } from '../base/text.ts';
import { filesMayLag } from '../databases/file-copies.ts';
import { hasOwnBackup } from '../databases/profile.ts';
import type { Workload } from '../workload/database.ts';
import { podsIn } from '../workload/pods/claims.ts';
import { type Volume, volumesOf } from '../workload/volumes.ts';
import { runningPods } from '../workload/workload.ts';
import { type Backup, bytesOf, weakest } from './format.ts';
import { inventoryOf } from './proof/inventory.ts';
import { otherShards } from './proof/shards.ts';
import { owned } from './retention/owner.ts';
import { copiedVolumes, endOf, readManifests, type SaveOrder, savedElsewhere, totalsOf } from './save.ts';
import { describe } from './source.ts';
import { planVolumes, type VolumePlan } from './volumes/plan.ts';
import { saveVolumes } from './volumes/save.ts';
import { inSession } from './volumes/session.ts';
import { encrypts, writeBackup } from './write.ts';

/**
 * Why claims are saved.
 * - `backup`: the workload is backed up on its own. It must have a claim.
 * - `part`: the workload is one of several in an application's backup. It need not have a claim.
 * - `replica`: the workload replicates from another workload in the same backup. Only its manifests are saved.
 * - `safety-copy`: preserves the files that a restore replaces, whichever database wrote them.
 */
type Purpose = 'backup' | 'part' | 'replica' | 'safety-copy';

const UNSAVED_WRITES = {
  name: 'writes that were only in memory',
  reason: "without an append-only file, a copy of a running server's files ends at its last save",
};

function checkHas({ groups, omitted, keptClaims }: VolumePlan, needed: readonly string[] = []): void {
  const copied = groups.flatMap(({ volumes }) => volumes.map(({ claim }) => claim.metadata.name ?? ''));
  const missing = needed.filter((name) => !copied.some((each) => (keptClaims?.get(each) ?? each) === name));
  if (missing.length > 0) throw new Error(`it would not have ${listed(missing)}${detail(omitted[0]?.reason)}`);
}

/** Backs up a workload by copying its claims. */
export async function saveClaims(
  context: Context,
  workload: Workload,
  order: SaveOrder,
  purpose: Purpose,
): Promise<Backup> {
  const { set, profile } = workload;
  const { destination, name, holdsUntil, options, savedClaims } = order;
  const { store } = destination;
  const isCovered = ({ persistentVolumeClaim: claim }: Volume): boolean =>
    claim !== undefined && (purpose === 'replica' || savedClaims?.has(claim.claimName) === true);
  const plan = await planVolumes(context, {
    set,
    profile,
    options,
    isCovered,
    keptClaims: order.kept?.claims,
    isDatabaseBackup: purpose !== 'safety-copy',
  });
  if (purpose === 'backup' && plan.groups.length === 0)
    throw new OperationError(
      `it has no data that can be saved: ${plan.omitted[0]?.reason ?? 'it has no PersistentVolumeClaim'}, and ${!hasOwnBackup(profile) ? 'no profile with backup commands matches its images' : 'no member is running'}`,
    );
  checkHas(plan, order.neededClaims);
  const pods = runningPods(set, await podsIn(context, set.metadata.namespace ?? ''));
  const { manifests, claimSizes, claimUids, ...read } = await readManifests(context, workload, pods, order);
  return writeBackup(context, destination, name, async (write) => {
    const { volumes, omitted } =
      plan.groups.length === 0
        ? { volumes: [], omitted: plan.omitted }
        : await inSession(context, set, store, options, (session) =>
            saveVolumes(session, plan, { store, name, write, isEncrypted: encrypts(order.destination) }),
          );
    const covered = volumesOf(set, '').filter(isCovered);
    const reason = 'its members are only replicas, so they are restored empty and have to replicate again';
    const copied =
      purpose === 'replica'
        ? copiedVolumes(
            [],
            covered.map((each) => ({ name: each.name, reason })),
          )
        : new Map([...copiedVolumes(volumes, omitted), ...savedElsewhere(covered, order)]);
    const own = inventoryOf({ set, survey: null, copied, manifests, ...read });
    const mayLag = purpose !== 'safety-copy' && pods.length > 0 && volumes.length > 0 && filesMayLag(set, profile);
    const notSaved = [...(mayLag ? [UNSAVED_WRITES] : []), ...own.notSaved, ...otherShards(set, manifests)];
    const inventory = { ...own, complete: own.complete && notSaved.length === 0, notSaved, claimSizes, claimUids };
    const totals = totalsOf(
      volumes.map((each) => ({
        bytes: bytesOf(each),
        sourceBytes: each.archive?.source.bytes ?? each.restic?.fileBytes ?? 0,
        checksum: each.archive?.sha256 ?? each.restic?.snapshot ?? '',
      })),
    );
    const consistency = weakest(volumes.map((each) => each.consistency));
    const status = { holdsUntil, endedAt: endOf(context), position: null, ...totals, inventory, consistency, volumes };
    return { backup: owned(describe(name, workload, status), order.ownership), manifests };
  });
}
