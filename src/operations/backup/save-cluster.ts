// Backs up a database whose profile has a backup driver, which is code that coordinates the backup across members.

import { Readable } from 'node:stream';
import { type Context, OperationError, uncancellable } from '../base/context.ts';
import type { SetDataFacts } from '../base/member-facts.ts';
import type { Pod, StatefulSet } from '../base/observed.ts';
import { reportPartial } from '../custody/risks.ts';
import type { BackupMethod, MembersCopy } from '../databases/backup-method.ts';
import type { SaveAccess, Saved } from '../databases/cluster-backup.ts';
import { lossIdOf, whyDataLost } from '../members/history.ts';
import { containerFor, type DataProfile, withHistory } from '../members/index.ts';
import { clusterAccess, databaseAccess, setOf } from '../workload/cluster-access.ts';
import type { Workload } from '../workload/database.ts';
import { nameOf } from '../workload/objects.ts';
import { hasMembers, readPartners } from '../workload/partners.ts';
import { type Survey, surveyOf } from '../workload/survey.ts';
import { supports } from '../workload/transfer/filters.ts';
import { beginLease } from '../workload/transfer/lease.ts';
import { memberOf } from '../workload/transfer/member.ts';
import { volumesOf } from '../workload/volumes.ts';
import { referenceTo } from '../workload/workload.ts';
import { driverFile } from './description.ts';
import { type Backup, LATEST_FORMAT, type StoredFile, weakest } from './format.ts';
import { joinManifests, joinSets, type SavedSet } from './joint.ts';
import { readMetadataStore } from './metadata-store.ts';
import { inventoryOf, unrestorable } from './proof/inventory.ts';
import { countedContents, NOT_COUNTED, surveyedContents } from './proof/record-contents.ts';
import { endOf, readManifests, type SaveOrder } from './save.ts';
import { copyOtherClaims } from './save-database.ts';
import { checkReplicas, describe } from './source.ts';
import { type Destination, encrypts, streamSource, type WriteFile, writeBackup } from './write.ts';

interface Cluster extends Workload {
  readonly profile: DataProfile;
  readonly commands: MembersCopy & Pick<BackupMethod, 'partial'>;
  readonly metadataStore?: string | undefined;
  /** The cluster's other StatefulSets, if the caller has already found them. */
  readonly knownPartners?: readonly StatefulSet[];
}

const FILE_NAME = /^[a-z0-9][a-z0-9.-]*$/i;

async function runDriver(
  context: Context,
  cluster: Cluster,
  partners: readonly StatefulSet[],
  { name, options }: SaveOrder,
  write: WriteFile,
) {
  const { set, profile, commands, history = [] } = cluster;
  const access = clusterAccess(context, set, profile, partners);
  const data = withHistory(await access.facts(), history, [set, ...partners]);
  const lost = whyDataLost(data);
  if (lost !== null) context.harm('lost-data', `this backup may lack data that earlier ones have: ${lost.message}`);
  const writes = new Map<string, Promise<StoredFile>>();
  const cleanUps: Parameters<SaveAccess['defer']>[] = [];
  try {
    const saved = await commands.save({
      ...access,
      name,
      data,
      metadataStore: cluster.metadataStore,
      wants: { counts: options.counts !== false, checksums: options.valueChecksums === true },
      defer: (...cleanUp) => void cleanUps.unshift(cleanUp),
      async lease(pod, undo, directory) {
        const member = memberOf(uncancellable(context), setOf(pod, access), profile, pod);
        cleanUps.unshift([`keep the snapshot on ${pod}`, await beginLease(context.clock, member, { undo, directory })]);
      },
      async save(file, pod, command, values = {}) {
        if (!FILE_NAME.test(file) || writes.has(file)) throw new Error(`"${file}" is not a valid, unused file name`);
        writes.set(
          file,
          write(driverFile(file), { member: memberOf(context, setOf(pod, access), profile, pod), command, values }),
        );
        await writes.get(file);
      },
    });
    if (saved.lack !== undefined) reportPartial(context, saved.lack);
    return { saved, data, files: await Promise.all(writes.values()) };
  } finally {
    // After one copy fails, others may still be running. Wait for them, because the cleanup deletes the files that they
    // are reading and writing.
    await Promise.allSettled(writes.values());
    for (const [what, cleanUp] of cleanUps)
      await cleanUp(clusterAccess(uncancellable(context), set, profile, partners)).catch((error: Error) =>
        context.warn('left-behind', `could not ${what}: ${error.message}`),
      );
  }
}

const withMissing = (survey: Survey, { missing = [], isConsistent }: Saved<unknown>): Survey => ({
  ...survey,
  missing: [...missing.map(({ name, reason }) => ({ name, reason })), ...survey.missing],
  altered: [...missing.flatMap(({ name, altered }) => (altered ? name : [])), ...survey.altered],
  isConsistent: isConsistent && survey.isConsistent,
});

/**
 * Picks the pod that runs the profile's `survey` command, which reports where the database keeps its data. Prefers the
 * member named in the backup driver's result, then any member that responded, then the first of `pods`.
 */
const surveyedPod = (pods: readonly Pod[], { member }: Saved<unknown>, { members }: SetDataFacts): Pod =>
  [member, ...members.filter(({ silent }) => !silent).map(({ name }) => name)].flatMap((name) =>
    pods.filter(({ metadata }) => metadata.name === name),
  )[0] ?? pods[0]!;

/** The cluster's StatefulSets that have members, and the manifests of all its StatefulSets. */
async function readSets(context: Context, { set, profile, knownPartners }: Cluster, order: SaveOrder) {
  const found = knownPartners ?? (await readPartners(context, set, profile));
  const partners = found.filter(hasMembers);
  const sets = [];
  for (const each of (await databaseAccess(context, set, profile, partners)).sets) {
    if (each.pods.length === 0)
      throw new OperationError(
        `no member ${each.set === set ? '' : `of ${referenceTo(each.set)} `}is running. See: perdure why ${referenceTo(each.set)} -n ${set.metadata.namespace}`,
      );
    sets.push({ ...each, ...(await readManifests(context, { set: each.set, profile }, each.pods, order)) });
  }
  const lists = sets.map(({ manifests }) => manifests);
  // Also save the manifests of StatefulSets without members, because the restored DataPolicy waits for every
  // StatefulSet that it lists. An application backup skips this, because it saves each such StatefulSet as a separate
  // part.
  for (const idle of order.savedClaims === undefined ? found.filter((each) => !hasMembers(each)) : [])
    lists.push((await readManifests(context, { set: idle, profile }, [], order)).manifests);
  const store = await readMetadataStore(context, { set, partners, profile, manifests: lists.flat() }, order);
  return {
    sets,
    partners,
    metadataStore: store?.description,
    manifests: joinManifests([...lists, store?.manifests ?? []]),
  };
}

/**
 * Returns the destination with its final compression. If this Node.js is too old to write zstd, the destination has
 * fallen back to gzip and has `prefersZstd` set. The backup can still use zstd if the members can run it in their own
 * containers.
 */
async function destinationFor(
  context: Context,
  profile: DataProfile,
  sets: readonly { readonly set: StatefulSet; readonly pods: readonly Pod[] }[],
  { destination, options }: SaveOrder,
): Promise<Destination> {
  // All files of a backup share one compression. If a member has more than one claim, the extra claims might be copied
  // by a mover pod. The default mover image has no zstd, so keep gzip in that case.
  const mayNeedMover =
    options.volumes !== 'none' &&
    sets.some(({ set }) => volumesOf(set, '').filter((volume) => volume.persistentVolumeClaim).length > 1);
  if (!destination.prefersZstd || mayNeedMover) return destination;
  const answers = sets.map(({ set, pods }) =>
    supports(memberOf(context, set, profile, nameOf(pods[0]!)), 'zstd').catch(() => false),
  );
  return (await Promise.all(answers)).every(Boolean) ? { ...destination, compression: 'zstd' } : destination;
}

export async function saveCluster(context: Context, cluster: Cluster, order: SaveOrder): Promise<Backup> {
  const { profile, commands } = cluster;
  const { name, holdsUntil } = order;
  checkReplicas(cluster.set);
  const { sets, partners, metadataStore, manifests } = await readSets(context, cluster, order);
  const destination = await destinationFor(context, profile, sets, order);
  return writeBackup(context, destination, name, async (write, ahead) => {
    ahead.manifests(manifests);
    const references = sets.map(({ set }) => referenceTo(set)).join(', ');
    context.report({ kind: 'step', step: 'copy', description: `copy the data of ${references}` });
    const source = { ...cluster, metadataStore: metadataStore?.name };
    const { saved, data, files } = await runDriver(context, source, partners, order, (file, from) =>
      write(file, from).finally(ahead.readBack),
    );
    const { file: _, ...index } = await write(
      'data',
      streamSource(Readable.from([Buffer.from(JSON.stringify(saved.index))])),
    );
    ahead.readBack();
    const into = { store: destination.store, name, write, isEncrypted: encrypts(destination) };
    const savedSets: (SavedSet & { readonly survey: Survey })[] = [];
    for (const { set, pods, claimSizes, claimUids, ...read } of sets) {
      const pod = surveyedPod(pods, saved, data);
      const container = containerFor(set, profile, pod.spec.containers)!;
      const member = memberOf(context, set, profile, pod.metadata.name ?? '');
      const survey = withMissing(await surveyOf(member, commands.survey, container), saved);
      const refusal = unrestorable(set, survey);
      if (refusal) throw new OperationError(refusal);
      const { volumes, copied } = await copyOtherClaims(context, { set, profile, container, survey }, order, into);
      const inventory = { ...inventoryOf({ set, pod, container, survey, copied, ...read }), claimSizes, claimUids };
      savedSets.push({ name: nameOf(set), survey, volumes, inventory });
    }
    const { survey } = savedSets[0]!;
    const { volumes, ...joint } = joinSets(savedSets);
    const backup = describe(name, cluster, {
      holdsUntil,
      endedAt: endOf(context),
      position: null,
      ...index,
      files,
      guarantee: saved.guarantee,
      ...(whyDataLost(data) !== null && { mayLackData: true, lossId: lossIdOf(data) }),
      ...(commands.partial && { partial: commands.partial }),
      contents: {
        ...surveyedContents(context, survey),
        ...(saved.counts ? countedContents(context, saved.counts) : NOT_COUNTED),
      },
      ...(volumes.length > 0 && { volumes }),
      ...joint,
      ...(metadataStore && { metadataStore }),
      consistency: weakest([
        ...volumes.map(({ consistency }) => consistency),
        survey.isConsistent ? undefined : 'live',
      ]),
    });
    const { method: __, ...spec } = {
      ...backup.spec,
      ...order.ownership,
      formatVersion: LATEST_FORMAT,
      member: saved.member,
    };
    const { version = null, format = null } = data.members.find((each) => each.name === saved.member) ?? {};
    return { backup: { ...backup, spec, status: { ...backup.status, version, format } }, manifests };
  });
}
