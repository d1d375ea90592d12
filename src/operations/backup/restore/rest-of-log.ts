// Ships the log that the source still has, if a restore needs it.

import { parseTime } from '../../../base/time.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Context, PlannedStep } from '../../base/context.ts';
import { nullIfMissing, unlessForbidden } from '../../base/reads.ts';
import { lastingUid } from '../../base/set-identity.ts';
import { counted } from '../../base/text.ts';
import { isDeployment, resourceOf, type WorkloadKind } from '../../workload/workload.ts';
import { readKeys } from '../age/keys.ts';
import { checkAndMeasure, saveLog } from '../backup-log.ts';
import { backupsOfSet } from '../catalog.ts';
import { describedIn } from '../description.ts';
import { readText } from '../documents.ts';
import type { Backup } from '../format.ts';
import { keyIdsOf } from '../history/keys.ts';
import { isLater } from '../history/windows.ts';
import { piecesOfLog } from '../log-pieces.ts';
import { checkReach } from '../log-reach.ts';
import { recipientsOf } from '../old-formats.ts';
import type { StoredBackup } from '../stored.ts';
import { findFor, type Request } from './request.ts';

export const SAVE_LOG: PlannedStep = { name: 'save-log', description: 'save the rest of the log from the source' };

async function needsRest({ clock }: Context, { stored: { store, backup }, at, isNamed, options }: Request) {
  // New pieces would continue a log that the store no longer has.
  if (store.present !== undefined) return false;
  if (at === undefined) return options.measure === true && !isNamed && backup.spec.method === undefined;
  const base = (await backupsOfSet(store, backup.spec)).find(({ status }) => status.log !== undefined);
  if (base === undefined || (isNamed && backup.status.log === undefined)) return false;
  const last = (await piecesOfLog(store, base)).at(-1);
  if (last !== undefined)
    return isLater(at, (await describedIn(store, last.name).catch(() => null))?.status.holdsUntil);
  // The first piece begins at the newest backup. Without a log, a time in the future selects that backup.
  return !isLater(base.status.endedAt, at) && parseTime(at) <= clock.now();
}

/** The workload that has a backup's namespace and name now, if the user may read it. Any other failure rejects. */
export async function liveSourceOf({ client }: Context, { metadata, spec }: Backup): Promise<KubeObject | undefined> {
  const get = (kind: WorkloadKind) =>
    client.get<KubeObject>({ ...resourceOf({ kind }), namespace: metadata.namespace }, spec.statefulSet);
  // A user may have the permission for only one of the kinds.
  const find = (kind: WorkloadKind) => get(kind).catch(nullIfMissing).catch(unlessForbidden);
  return (await find('StatefulSet')) ?? (await find('Deployment')) ?? undefined;
}

/** The running workload that the backup was taken from, if the restore needs more of its log. */
export async function sourceOfRest(context: Context, request: Request): Promise<KubeObject | undefined> {
  const { backup } = request.stored;
  // Without the source, the plan reports where the stored log ends.
  const live = (await needsRest(context, request))
    ? await liveSourceOf(context, backup).catch(() => undefined)
    : undefined;
  return live !== undefined && lastingUid(live) === backup.spec.uid ? live : undefined;
}

/** A piece that is encrypted for fewer keys than its base would be a gap in the log for the owners of the others. */
async function checkKeys({ store, backup }: StoredBackup, keyFile: string): Promise<void> {
  const given = keyIdsOf(readKeys(keyFile).recipients);
  const [newest = backup] = await backupsOfSet(store, backup.spec);
  const recorded = recipientsOf(newest);
  if (recorded !== 'unknown') {
    if (recorded.every((each) => given.includes(each))) return;
    throw new Error(
      `${newest.metadata.name} is encrypted for ${counted(recorded.length, 'key')}. Add the other public keys to ${keyFile}`,
    );
  }
  const [header = ''] = (await readText(store.read(backup.metadata.name, 'manifests.yaml.age'))).split('\n---');
  const count = header.split('\n-> X25519 ').length - 1;
  if (readKeys(keyFile).recipients.length < count)
    throw new Error(`the backup is encrypted for ${count} keys. Add the other public keys to ${keyFile}`);
}

/** A failure is only a warning. The plan then reports where the stored log ends. */
export async function withRestOfLog(context: Context, request: Request): Promise<Request> {
  const source = await sourceOfRest(context, request);
  if (source === undefined) return request;
  const { stored, options, at } = request;
  const { keyFile, measure = false } = options;
  const { namespace = '', name = '' } = source.metadata;
  const kind = isDeployment(source) ? 'Deployment' : 'StatefulSet';
  context.report({ kind: 'step', step: SAVE_LOG.name, description: SAVE_LOG.description });
  try {
    if (keyFile !== undefined) await checkKeys(stored, keyFile);
    const order = { namespace, name, kind, store: stored.store, keyFile, measure: measure || undefined } as const;
    const quiet = { ...context, report: () => {} };
    // The check only spares the next log run a survey. The plan judges the log that the restore needs.
    const { saved } = await checkAndMeasure(quiet, order, await saveLog(quiet, order), async (shipped) =>
      shipped.slots.isInUse ? checkReach(context, shipped).catch(() => undefined) : undefined,
    );
    return at === undefined
      ? { ...request, lastPiece: saved.status.log }
      : { ...request, ...(await findFor(context, options, request.mode)) };
  } catch (error) {
    context.signal.throwIfAborted();
    context.warn(
      'fallback',
      `the rest of the log could not be saved from ${namespace}/${name}: ${(error as Error).message}`,
    );
    return request;
  }
}
