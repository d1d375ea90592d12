// Presents a standby as a restore, so that it runs the steps of one.

import type { KubeObject } from '../../../schema/object.ts';
import { type Context, OperationError } from '../../base/context.ts';
import { nameOf } from '../../workload/objects.ts';
import { templateNames } from '../../workload/volumes.ts';
import { withManifestsAt } from '../history/manifests.ts';
import { targetOf } from '../restore/adapt/index.ts';
import { findBackup } from '../restore/find.ts';
import { MODES } from '../restore/mode.ts';
import type { DatabaseRun } from '../restore/run.ts';
import { loadedMembers } from '../restore/storage.ts';
import type { Choices, DatabaseTarget, Target } from '../restore/target.ts';
import { outlineIn, withoutOutline } from '../secret-outlines.ts';
import { openBackup, type StoredBackup } from '../stored.ts';
import type { Position } from './record.ts';
import type { Site } from './session.ts';

/** A second cluster may have to add a node first. */
const STANDBY_PENDING_MS = 5 * 60_000;

/** The backup that a restore in a third cluster would take. It describes the database and its manifests. */
export async function baseOf({ standby, store, keyFile, history }: Site): Promise<StoredBackup> {
  const { namespace: sourceNamespace } = standby.metadata;
  const choice = {
    backup: { store, name: nameOf(standby) },
    keyFile,
    history,
    sourceNamespace,
    sourceKind: 'workload',
  } as const;
  return (await findBackup(choice)).stored;
}

/** The piece at a position, or none if that is a backup. */
export const lastPieceAt = async ({ store, keyFile }: Site, { entry }: Position): Promise<readonly StoredBackup[]> =>
  entry.startsWith('log.') ? [await openBackup(store, entry, keyFile)] : [];

function whyUnsupported({ backup }: StoredBackup, target: Target): string | undefined {
  const { commands, set, storage, volumes } = target;
  if (commands?.log?.finalPiece === undefined || backup.status.parts !== undefined)
    return `the backups of profile ${backup.spec.profile || 'volumes'} have no log that a standby can follow`;
  const isOnTemplates = backup.status.inventory?.locations?.every(({ volume }) => templateNames(set).includes(volume));
  if (!isOnTemplates || storage.loadsInMember) return 'its data is not on the volumeClaimTemplates of a StatefulSet';
  if (volumes.length > 0) return `no log has the changes to claim ${volumes[0]!.claim}`;
  const hasSeveralMembers = (set.spec.replicas ?? 1) > 1;
  const needsOthersFilled = loadedMembers(target).length > 1 || (hasSeveralMembers && !commands.log.isVerbatim);
  return needsOthersFilled ? 'its other members could not copy their data from a promoted standby' : undefined;
}

async function withValues({ sourceSecret }: Site, manifest: KubeObject): Promise<KubeObject> {
  const live = outlineIn(manifest) && (await sourceSecret?.(nameOf(manifest)));
  return live ? { ...withoutOutline(manifest), data: live.data } : manifest;
}

/** A restore of `base` with the manifests of `pieces`. @throws OperationError if it cannot be a standby */
export async function plannedRun(
  context: Context,
  site: Site,
  base: StoredBackup,
  pieces: readonly StoredBackup[],
  choices: Partial<Choices> = {},
): Promise<Omit<DatabaseRun, 'journal'>> {
  const { standby, keyFile } = site;
  const { namespace = '' } = standby.metadata;
  const described = withManifestsAt(base, pieces, undefined);
  const { holdsUntil: from, position } = described.backup.status;
  const last = pieces.at(-1)?.backup.status;
  // The standby may be a little behind the backup.
  const status = { ...described.backup.status, position: position && Math.min(position, last?.log?.to ?? position) };
  const manifests = await Promise.all(described.manifests.map((each) => withValues(site, each)));
  const stored = { ...described, manifests, backup: { ...described.backup, status } };
  const target = await targetOf(context, stored, {
    namespace,
    mode: MODES.create,
    storageClass: standby.spec.storageClass,
    replayed: last && { from, until: last.holdsUntil },
    ...choices,
  });
  const why = whyUnsupported(stored, target);
  if (why !== undefined) throw new OperationError(`${namespace}/${nameOf(target.set)} cannot have a standby: ${why}`);
  return {
    context,
    stored,
    pieces,
    at: undefined,
    target: target as DatabaseTarget,
    ownsNamespace: false,
    queries: [],
    verify: true,
    patienceMs: STANDBY_PENDING_MS,
    moverImage: context.moverImage,
    keyFile,
    hasServed: false,
    hasAnswered: false,
    savesKeptVolumes: false,
    found: { checks: [] },
  };
}
