// Takes the backup of a profile that has a backup driver.

import { Readable } from 'node:stream';
import { type Context, OperationError, uncancellable } from '../base/context.ts';
import type { ClusterBackup, SaveAccess, Saved } from '../databases/cluster-backup.ts';
import { whyDataLost } from '../members/history.ts';
import { containerFor, type DataProfile, withHistory } from '../members/index.ts';
import { clusterAccess, databaseAccess } from './cluster-access.ts';
import { driverFile } from './description.ts';
import { type Backup, LATEST_FORMAT, type StoredFile, weakest } from './format.ts';
import { inventoryOf, unrestorable } from './proof/inventory.ts';
import { countedContents, NOT_COUNTED, surveyedContents } from './proof/record-contents.ts';
import { type Survey, surveyOf } from './proof/survey.ts';
import { endOf, readManifests, type SaveOrder } from './save.ts';
import { copyOtherClaims } from './save-database.ts';
import { checkReplicas, describe, type Workload } from './source.ts';
import { memberOf } from './transfer/member.ts';
import { referenceTo } from './workload.ts';
import { streamSource, type WriteFile, writeBackup } from './write.ts';

interface Cluster extends Workload {
  readonly profile: DataProfile;
  readonly commands: ClusterBackup;
}

const FILE_NAME = /^[a-z0-9][a-z0-9.-]*$/i;

async function runDriver(context: Context, cluster: Cluster, { name, options }: SaveOrder, write: WriteFile) {
  const { set, profile, commands, history = [] } = cluster;
  const access = clusterAccess(context, set, profile);
  const data = withHistory(await access.facts(), history, [set]);
  const lost = whyDataLost(data);
  if (lost !== null) context.warn(`this backup may lack data that earlier ones have: ${lost.message}`);
  const writes = new Map<string, Promise<StoredFile>>();
  const cleanUps: Parameters<SaveAccess['defer']>[] = [];
  try {
    const saved = await commands.driver.save({
      ...{ ...access, name, data },
      wants: { counts: options.counts !== false, checksums: options.valueChecksums === true },
      defer: (...cleanUp) => void cleanUps.unshift(cleanUp),
      async save(file, pod, command, values = {}) {
        if (!FILE_NAME.test(file) || writes.has(file)) throw new Error(`"${file}" is not a valid, unused file name`);
        writes.set(file, write(driverFile(file), { member: memberOf(context, set, profile, pod), command, values }));
        await writes.get(file);
      },
    });
    return { saved, data, files: await Promise.all(writes.values()) };
  } finally {
    // If one copy fails, wait for the concurrent copies to end before their source and the unfinished backup are
    // deleted.
    await Promise.allSettled(writes.values());
    for (const [what, cleanUp] of cleanUps)
      await cleanUp(clusterAccess(uncancellable(context), set, profile)).catch((error: Error) =>
        context.warn(`could not ${what}: ${error.message}`),
      );
  }
}

const withMissing = (survey: Survey, { missing = [], isConsistent }: Saved<unknown>): Survey => ({
  ...survey,
  missing: [...missing.map(({ name, reason }) => ({ name, reason })), ...survey.missing],
  altered: [...missing.flatMap(({ name, altered }) => (altered ? name : [])), ...survey.altered],
  isConsistent: isConsistent && survey.isConsistent,
});

export async function saveCluster(context: Context, cluster: Cluster, order: SaveOrder): Promise<Backup> {
  const { set, profile, commands } = cluster;
  const { name, holdsUntil, destination } = order;
  checkReplicas(set);
  const [{ pods }] = (await databaseAccess(context, set, profile)).sets;
  if (pods.length === 0)
    throw new OperationError(`no member is running. See: perdure why ${referenceTo(set)} -n ${set.metadata.namespace}`);
  const { manifests, claimSizes, claimUids, ...read } = await readManifests(context, cluster, pods, order);
  return writeBackup(context, destination, name, async (write, ahead) => {
    ahead.manifests(manifests);
    context.report({ kind: 'step', step: 'copy', description: `copy the data of ${referenceTo(set)}` });
    const { saved, data, files } = await runDriver(context, cluster, order, write);
    const { file: _, ...index } = await write(
      'data',
      streamSource(Readable.from([Buffer.from(JSON.stringify(saved.index))])),
    );
    ahead.readBack();
    const pod = pods.find(({ metadata }) => metadata.name === saved.member) ?? pods[0]!;
    const container = containerFor(set, profile, pod.spec.containers)!;
    const member = memberOf(context, set, profile, saved.member);
    const survey = withMissing(await surveyOf(member, commands.survey, container), saved);
    const refusal = unrestorable(set, survey);
    if (refusal) throw new OperationError(refusal);
    const into = { store: destination.store, name, write };
    const { volumes, copied } = await copyOtherClaims(context, { set, profile, container, survey }, order, into);
    const backup = describe(name, cluster, {
      ...{ holdsUntil, endedAt: endOf(context), position: null, ...index, files, guarantee: saved.guarantee },
      ...(commands.partial && { partial: commands.partial }),
      contents: {
        ...surveyedContents(context, survey),
        ...(saved.counts ? countedContents(context, saved.counts) : NOT_COUNTED),
      },
      ...(volumes.length > 0 && { volumes }),
      inventory: { ...inventoryOf({ set, pod, container, survey, copied, manifests, ...read }), claimSizes, claimUids },
      consistency: weakest([
        ...volumes.map(({ consistency }) => consistency),
        survey.isConsistent ? undefined : 'live',
      ]),
    });
    const { method: __, ...spec } = { ...backup.spec, formatVersion: LATEST_FORMAT, member: saved.member };
    const { version = null, format = null } = data.members.find((each) => each.name === saved.member) ?? {};
    return { backup: { ...backup, spec, status: { ...backup.status, version, format } }, manifests };
  });
}
