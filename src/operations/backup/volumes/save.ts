import { quantityValue } from '../../../base/quantity.ts';
import { nameSuffix } from '../../../base/random.ts';
import { PODS } from '../../../client/resources.ts';
import { type Context, failedTo } from '../../base/context.ts';
import type { Pod } from '../../base/observed.ts';
import { listed } from '../../base/text.ts';
import type { Mover } from '../../movers/mover.ts';
import type { MoverSpec } from '../../movers/mover-pod.ts';
import { VOLUMES } from '../../movers/mover-pod.ts';
import { podsIn } from '../../workload/pods/claims.ts';
import type { Omission } from '../../workload/survey.ts';
import { CommandFailed } from '../../workload/transfer/transfer.ts';
import { whyNotDirect } from '../direct/choose.ts';
import type { SavedVolume } from '../format.ts';
import type { BackupStore } from '../stores/store.ts';
import type { WriteFile } from '../write.ts';
import { beginSnapshots, omissionsOf, saveArchive, saveSnapshot, type Upload } from './commands.ts';
import { consistencyOf, methodFor } from './method.ts';
import { observingPods } from './new-pods.ts';
import { type Claim, inspect, type VolumePlan } from './plan.ts';
import { readSnapshotsBack } from './read-back.ts';
import type { Group } from './select.ts';
import { betweenHooks, type Session } from './session.ts';
import { claimFromSnapshot, cloneTopology, cutSnapshot, SnapshotRejected } from './snapshots.ts';
import { checkDatabases, copyDatabases } from './sqlite.ts';
import { checkNoStoredPassword } from './stored-passwords.ts';

/** The backup into which the copies of the volumes are written. */
export interface Into {
  readonly store: BackupStore;
  readonly name: string;
  readonly write: WriteFile;
  readonly isEncrypted: boolean;
}

const mayGoDirectly = ({ transfer }: Context, { store }: Into): boolean => !whyNotDirect(transfer, store, true);

type Copy = Pick<SavedVolume, 'entries' | 'fileBytes' | 'archive' | 'restic'>;

interface Saved {
  readonly volumes: readonly SavedVolume[];
  readonly omitted: readonly Omission[];
}

/** A database that cannot be copied consistently is saved like any other file. */
async function prepareSqlite(context: Context, mover: Mover, { name, volume }: Claim): Promise<void> {
  const { namespace, pod } = mover.place;
  const { spec } = await context.client.get({ ...PODS, namespace }, pod);
  const limit: string | undefined = spec.containers[0].resources?.limits?.['ephemeral-storage'];
  try {
    for (const { path, why } of await copyDatabases(mover, volume, limit ? quantityValue(limit) : undefined))
      context.harm('wrong-result', `the copy of SQLite database ${path} on claim ${name} may be torn, because ${why}`);
  } catch (error) {
    if (!(error instanceof CommandFailed)) throw error;
    context.harm('wrong-result', `the copy of any SQLite database on claim ${name} may be torn: ${error.message}`);
  }
}

/** restic reads files where they are, so no consistent copy can take their place. */
async function warnOfSqlite(context: Context, mover: Mover, { name, volume }: Claim): Promise<void> {
  const found = (await checkDatabases(mover, volume, 'list')).filter(({ verdict }) => verdict === 'no-sqlite');
  for (const { path } of found)
    context.harm(
      'wrong-result',
      `the copy of SQLite database ${path.slice(volume.length + 1)} on claim ${name} may be torn, because restic reads it while it is in use. Use snapshots, a hook or another kind of store`,
    );
}

async function copy(
  { context, movers }: Session,
  into: Into,
  mover: Mover,
  claim: Claim,
  uploads: Upload[],
  hasPreHook: boolean,
): Promise<Copy> {
  const { name, volume } = claim;
  const { metadata, status } = claim.claim;
  context.report({ kind: 'step', step: 'copy-volume', description: `copy claim ${name}` });
  const isLive = methodFor(claim) === 'live-volume' && !hasPreHook;
  if (movers.access !== null) {
    if (isLive) await warnOfSqlite(context, mover, claim);
    const tags = into.store.repository!.tagsOf(into.name, `snapshot.${name}`);
    const order = {
      host: `${metadata.namespace}.${name}`,
      tags,
      paths: [volume],
      excludedPaths: [`${volume}/lost+found`],
    };
    const { entries, upload, ...restic } = await saveSnapshot(mover, order);
    uploads.push(upload);
    return { entries, restic };
  }
  if (isLive) await prepareSqlite(context, mover, claim);
  const capacity = quantityValue(status?.capacity?.storage ?? '0');
  const { hasChanged, ...copied } = await saveArchive(mover, volume, name, into.write, capacity);
  if (hasChanged && methodFor(claim) !== 'live-volume') throw new Error('its files changed, although no pod uses it');
  return copied;
}

const restartsOf = ({ metadata, status }: Pod): string =>
  `${metadata.uid} ${(status.containerStatuses ?? []).map(({ restartCount }) => restartCount)}`;

/**
 * Checks that nothing disturbed the copy. An unused claim must have stayed unused. A pod that ran a pre hook must not
 * have restarted, because a restart undoes the hook.
 */
function checkUndisturbed(pods: readonly Pod[], joined: readonly Claim[], hooked: Pod | undefined): void {
  const started = joined.find(({ users }) => users.length === 0);
  if (started !== undefined) throw new Error(`a pod started to use claim ${started.name} during its copy. Try again`);
  if (hooked !== undefined && !pods.some((pod) => restartsOf(pod) === restartsOf(hooked)))
    throw new Error(`${hooked.metadata.name} restarted between its hooks. Try again`);
}

const nodeOf = (claims: readonly Claim[]): string | undefined =>
  claims.flatMap(({ users }) => users).find(({ spec }) => spec.nodeName)?.spec.nodeName;

async function saveGroup(session: Session, plan: VolumePlan, group: Group, into: Into): Promise<Saved> {
  const { context, movers } = session;
  const { namespace = '' } = plan.set.metadata;
  const before = await podsIn(context, namespace);
  const { claims, pod, hooks } = inspect(plan, group, before);
  const clones = new Map<Claim, string>();
  for (const claim of claims)
    if (methodFor(claim) === 'snapshot') clones.set(claim, `${claim.name}-${nameSuffix(context.random, 5)}-backup`);
  const savedName = ({ name }: Claim): string => plan.keptClaims?.get(name) ?? name;
  const omitted: Omission[] = [];
  const start = async (own: readonly Claim[], place: Pick<MoverSpec, 'node' | 'within'>): Promise<Mover> => {
    const description = `start a mover for ${listed(own.map(({ name }) => name))}`;
    context.report({ kind: 'step', step: 'start-mover', description });
    const mounts = own.map((claim) => ({ volume: claim.volume, claim: clones.get(claim) ?? claim.name }));
    const mover = await movers.start({ mounts, ...place, readOnly: true, isDirect: mayGoDirectly(context, into) });
    if (movers.access !== null) await beginSnapshots(mover);
    for (const claim of own) omitted.push(...(await omissionsOf(mover, claim.volume, savedName(claim))));
    for (const claim of into.isEncrypted ? [] : own)
      await checkNoStoredPassword(context, mover, `${VOLUMES}/${claim.volume}`, `claim ${savedName(claim)}`);
    // This copy is the proof with which the kept claims can be deleted.
    if (plan.keptClaims !== undefined && omitted.length > 0) throw new Error(omitted[0]!.reason);
    return mover;
  };
  const copies = new Map<Claim, Copy>();
  const uploads: Upload[] = [];
  const copyAll = async (mover: Mover, own: readonly Claim[]): Promise<void> => {
    for (const claim of own)
      copies.set(
        claim,
        await copy(session, into, mover, { ...claim, name: savedName(claim) }, uploads, hooks.pre !== undefined).catch(
          failedTo(context, `claim ${claim.name}`),
        ),
      );
  };

  const direct = claims.filter((claim) => !clones.has(claim));
  // Start the mover before the hooks, so that the application is not frozen while an image is pulled.
  let first = direct.length === 0 ? undefined : await start(direct, { node: nodeOf(direct) });
  const { name = '', uid = '' } = pod?.metadata ?? {};
  // The claims that another pod mounted during the copy. The hooks did not quiesce that pod.
  let joined: readonly Claim[] = [];
  const isQuiesced = await betweenHooks(session, { namespace, name, uid }, hooks, async () => {
    const { pods, newUsersOf } = await observingPods(context, namespace, before, async () => {
      for (const [claim, clone] of clones) {
        context.report({ kind: 'step', step: 'snapshot', description: `take a snapshot of claim ${claim.name}` });
        await cutSnapshot(session, claim.claim, claim.snapshotClass!, clone);
      }
      if (first !== undefined) await copyAll(first, direct);
    });
    joined = claims.filter((claim) => newUsersOf(claim.name).length > 0);
    checkUndisturbed(pods, joined, hooks.pre && pod);
  });
  if (isQuiesced)
    for (const claim of joined)
      context.harm(
        'wrong-result',
        `the copy of claim ${claim.name} is not application-consistent, because another pod mounted it`,
      );
  if (clones.size > 0) {
    for (const [{ claim }, clone] of clones)
      await claimFromSnapshot(session, claim, clone).catch((error: unknown) => {
        // If the cluster rejects the temporary claim, `saveVolumes` normally starts this member over without snapshots.
        // That is too late if some of the member's claims are already in the backup, so fail instead.
        if (direct.length > 0) failedTo(context, `the snapshot of claim ${claim.metadata.name} cannot be read`)(error);
        throw error;
      });
    const within = await Promise.all(
      [...clones.keys()].map((each) => cloneTopology(context, each.claim, nodeOf([each]))),
    );
    const mover = await start([...clones.keys()], { within: within.flat() });
    await copyAll(mover, [...clones.keys()]);
    first ??= mover;
  }
  if (movers.access !== null) {
    context.report({ kind: 'step', step: 'read-back', description: 'read the new data back from the repository' });
    await readSnapshotsBack(session, into.store.repository!, first!, uploads);
  }
  await session.cleanUp();
  const volumes = claims.map((claim) => {
    const { volume, ordinal, mounts } = claim;
    const quiesced = isQuiesced && !joined.includes(claim) ? name : undefined;
    const how = { copiedFrom: methodFor(claim), consistency: consistencyOf(claim, quiesced) };
    return {
      claim: savedName(claim),
      volume,
      ...(ordinal !== undefined && { ordinal }),
      mounts,
      ...how,
      ...copies.get(claim)!,
    };
  });
  return { volumes, omitted };
}

/**
 * Copies the planned claims, one member at a time. If a quota or policy rejects a member's snapshots, its claims are
 * copied without snapshots, unless the options require them.
 */
export async function saveVolumes(session: Session, plan: VolumePlan, into: Into): Promise<Saved> {
  const saved: Saved[] = [];
  for (const group of plan.groups) {
    const copies = await saveGroup(session, plan, group, into).catch(async (error: unknown) => {
      if (!(error instanceof SnapshotRejected) || plan.options.snapshots === 'require') throw error;
      session.context.warn('fallback', `no snapshots are used for ${group.name}: ${error.message}`);
      await session.cleanUp();
      return saveGroup(session, { ...plan, snapshotClasses: new Map() }, group, into);
    });
    saved.push(copies);
  }
  return {
    volumes: saved.flatMap(({ volumes }) => volumes),
    omitted: [plan, ...saved].flatMap(({ omitted }) => omitted),
  };
}
