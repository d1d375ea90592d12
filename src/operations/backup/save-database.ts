import { PERSISTENT_VOLUME_CLAIMS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { type Context, OperationError } from '../base/context.ts';
import type { Container } from '../base/observed.ts';
import { containerFor } from '../members/index.ts';
import { MoverUnavailable } from '../movers/mover.ts';
import { whyAnyExclusive } from '../workload/pods/exclusive.ts';
import { isUnlogged, type Survey, surveyOf } from '../workload/survey.ts';
import { supports } from '../workload/transfer/filters.ts';
import { type Volume, volumesOf } from '../workload/volumes.ts';
import { type Backup, type BackupStatus, type Contents, type StoredFile, weakest } from './format.ts';
import { beginSpan } from './log-base.ts';
import { holdsDatabase, inventoryOf, unrestorable } from './proof/inventory.ts';
import { findMarkers } from './proof/markers.ts';
import { withOtherServers } from './proof/other-servers.ts';
import { recordContents } from './proof/record-contents.ts';
import { owned } from './retention/owner.ts';
import { copiedVolumes, endOf, readManifests, type SaveOrder, savedElsewhere } from './save.ts';
import { describe, type Source } from './source.ts';
import { saveVolatileRows } from './volatile-rows.ts';
import { layoutOf, saveDatabaseFiles } from './volumes/database-files.ts';
import { planVolumes } from './volumes/plan.ts';
import { type Into, saveVolumes } from './volumes/save.ts';
import { inSession } from './volumes/session.ts';
import { checkNoStoredPassword } from './volumes/stored-passwords.ts';
import { type Destination, encrypts, streamSource, writeBackup } from './write.ts';

interface Surveyed extends Source {
  readonly container: Container;
  readonly survey: Survey | null;
}

async function surveySource(context: Context, source: Source, backup: string): Promise<Surveyed> {
  const { set, profile, commands, leader, member } = source;
  const container = containerFor(set, profile, leader.pod.spec.containers)!;
  const image = containerFor(set, profile)?.image;
  if (!container.image?.endsWith(image ?? ''))
    context.warn(
      'next-step',
      `${member.name} runs ${container.image}, but a restore of ${backup} would start ${image} from the pod template`,
    );
  const survey = commands.survey === undefined ? null : await surveyOf(member, commands.survey, container);
  const refusal = survey && unrestorable(set, survey);
  if (refusal) throw new OperationError(refusal);
  return { ...source, container, survey: survey && (await withOtherServers(context, source, container, survey)) };
}

type Copied = { readonly data: StoredFile; readonly messages?: string } & Pick<BackupStatus, 'databaseFiles'>;

/**
 * Copies a database into the store, in one of two ways:
 * - If possible, restic reads the volumes directly from a mover pod. `onFixed` is called once the backup's contents are
 *   final, so that the caller can start counting rows without waiting for the rest of the copy.
 * - Otherwise the output of the profile's `save` command streams through Perdure, and `onFixed` is not called.
 */
async function copyDatabase(
  context: Context,
  source: Surveyed,
  { options }: SaveOrder,
  into: Into,
  onFixed: () => void,
): Promise<Copied> {
  const { set, commands, leader, member, container, survey } = source;
  const { files, save } = commands.fromLeader;
  if (files !== undefined && survey !== null && (await into.store.repository?.moverAccess())) {
    const claims = { ...PERSISTENT_VOLUME_CLAIMS, namespace: set.metadata.namespace ?? '' };
    const { items } = await context.client.list<KubeObject>(claims);
    const layout = layoutOf(files, survey, leader.pod, container, items);
    const mounted = items.filter(({ metadata }) => layout?.mounts.some(({ claim }) => claim === metadata.name));
    if (layout !== null && (await whyAnyExclusive(context, mounted)) === undefined)
      return inSession(context, set, into.store, options, (session) =>
        saveDatabaseFiles(session, { files, layout, pod: leader.pod, member, onFixed }, into),
      );
    context.warn('fallback', "a mover cannot mount all of the database's files, so they pass through the API server");
  }
  context.report({ kind: 'step', step: 'copy', description: `copy the data from ${member.name}` });
  if (survey?.needsStandIn) return { data: await into.write('data', streamSource(member.standIn(save))) };
  let messages = '';
  const onMessages = (text: string): void => {
    messages = text;
  };
  const data = await into.write('data', {
    member,
    command: save,
    expectedBytes: survey?.bytes,
    onMessages,
  });
  return { data, messages };
}

/** Copies the claims that the database's own backup does not cover. */
export async function copyOtherClaims(
  context: Context,
  source: Pick<Surveyed, 'set' | 'profile' | 'container' | 'survey'>,
  order: SaveOrder,
  into: Into,
) {
  const { options, savedClaims } = order;
  const { set, profile, container, survey } = source;
  if (options.volumes === 'none') return { volumes: [], copied: new Map<string, null>() };
  const isElsewhere = ({ persistentVolumeClaim: claim }: Volume): boolean =>
    savedClaims?.has(claim?.claimName ?? '') === true;
  const isCovered = (volume: Volume): boolean => holdsDatabase(container, survey, volume) || isElsewhere(volume);
  const elsewhere = savedElsewhere(
    volumesOf(set, '').filter((volume) => !holdsDatabase(container, survey, volume)),
    order,
  );
  const plan = await planVolumes(context, { set, profile, options, isCovered, isDatabaseBackup: false });
  try {
    const { volumes, omitted } =
      plan.groups.length === 0
        ? { volumes: [], omitted: plan.omitted }
        : await inSession(context, set, into.store, options, (session) => saveVolumes(session, plan, into));
    return { volumes, copied: new Map([...elsewhere, ...copiedVolumes(volumes, omitted)]) };
  } catch (error) {
    if (!(error instanceof MoverUnavailable)) throw error;
    throw new OperationError(
      `its other claims could not be copied: ${error.message}\nTo save only the database, pass --volumes none.`,
      { cause: error },
    );
  }
}

/**
 * Switches the backup from gzip to zstd if the member's container can do the compressing. This helps on an old Node.js,
 * which cannot write zstd itself. All files of a backup must use the same compression, so gzip stays if any other claim
 * is copied too.
 */
async function destinationFor(
  { set, member, container, survey }: Surveyed,
  { destination, options }: SaveOrder,
): Promise<Destination> {
  const isOnlySource =
    options.volumes === 'none' ||
    volumesOf(set, '').every((volume) => !volume.persistentVolumeClaim || holdsDatabase(container, survey, volume));
  const isFromContainer = !survey?.needsStandIn && !survey?.missing.some(({ name }) => isUnlogged(name));
  return destination.prefersZstd && isOnlySource && isFromContainer && (await supports(member, 'zstd'))
    ? { ...destination, compression: 'zstd' }
    : destination;
}

/** Takes a database's own backup from its leader. */
export async function saveDatabase(context: Context, given: Source, order: SaveOrder): Promise<Backup> {
  const { name, holdsUntil, options } = order;
  const { set, leader } = given;
  // The order must be: `beginSpan`, survey, copy, count, `finishSpan`. The first and last steps record the log's
  // position, and each commits a transaction to do so. The count checks for writes since the survey. If it saw one of
  // those transactions, it would take an idle database for a busy one.
  const finishSpan = await beginSpan(context, given, order.destination.store);
  const { manifests, claimSizes, claimUids, ...read } = await readManifests(context, given, leader.pods, order);
  const source = await surveySource(context, given, order.name);
  const { container, survey } = source;
  const markers = survey === null ? [] : await findMarkers(source.member, survey);
  const copiesFiles = source.commands.fromLeader.files !== undefined;
  for (const { path } of copiesFiles && !encrypts(order.destination) ? (survey?.data.slice(0, 1) ?? []) : [])
    await checkNoStoredPassword(context, source.member, path, source.member.name);
  const finishContents = await recordContents(context, source, survey, options);
  const destination = await destinationFor(source, order);
  return writeBackup(context, destination, name, async (write, ahead) => {
    const into = { store: destination.store, name, write, isEncrypted: encrypts(destination) };
    let counting: Promise<Contents> | undefined;
    const count = (): Promise<Contents> => (counting ??= finishContents());
    ahead.manifests(manifests);
    // These rows come first, so that no logged sequence is behind them.
    const { volatile, missing } = await saveVolatileRows(context, source, survey, write);
    // A count that starts early is awaited below, which throws its error.
    const {
      data,
      messages = '',
      ...files
    } = await copyDatabase(context, source, order, into, () => void count().catch(() => {}));
    const copiedAt = endOf(context);
    ahead.readBack();
    const contents = await count();
    const log = await finishSpan({ messages, isConsistent: survey?.isConsistent !== false });
    // Copy the other claims after the database, so that the backup has every file that a database row refers to.
    const { volumes, copied } = await copyOtherClaims(context, source, order, into);
    const { file: _, ...written } = data;
    const status = {
      holdsUntil,
      endedAt: volumes.length > 0 ? endOf(context) : copiedAt,
      position: leader.facts.received,
      ...(log && { log }),
      ...written,
      ...files,
      ...(volatile && { volatile }),
      contents,
      ...(volumes.length > 0 && { volumes }),
      inventory: {
        ...inventoryOf({
          set,
          pod: leader.pod,
          container,
          survey: survey && { ...survey, missing },
          markers,
          copied,
          manifests,
          ...read,
        }),
        claimSizes,
        claimUids,
      },
      consistency: weakest([
        ...volumes.map(({ consistency }) => consistency),
        survey?.isConsistent === false ? 'live' : undefined,
      ]),
    };
    return { backup: owned(describe(name, source, status), order.ownership), manifests };
  });
}
