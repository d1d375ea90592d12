import { PODS } from '../../../client/resources.ts';
import type { Member } from '../../base/facts/set-facts.ts';
import type { PersistentVolumeClaim } from '../../base/observed.ts';
import { requestedBytes, suggestJob } from '../../base/running-job.ts';
import { listed } from '../../base/text.ts';
import { noted } from '../../base/warning.ts';
import { successorOf } from '../../custody/swap/bindings.ts';
import { setsIn } from '../../custody/volume-sets/store.ts';
import { Movers } from '../../movers/mover.ts';
import { whyUnsteady } from '../../policy/crash-loop.ts';
import { nameOf } from '../../workload/objects.ts';
import { permissions } from '../../workload/permissions.ts';
import { whyAnyExclusive } from '../../workload/pods/exclusive.ts';
import { inSequence, NO_WORK, type Run, refuse, type Step, type Work } from '../change.ts';
import { planStops } from '../gate/evict.ts';
import { type Cure, isRescued } from '../gate/full-volume.ts';
import { restartOrder, whyNotBack } from '../gate/judge.ts';
import { steadyCheck } from '../gate/restart.ts';
import { memberIn, type View } from '../gate/view.ts';
import { isRecent } from './first-start.ts';
import { offlineRisk, whyReaderWaits } from './mover-room.ts';
import { checkNewClaims } from './quota.ts';
import { type CopyOptions, type Relocation, relocate } from './relocate.ts';
import { rescuePlace } from './rescue.ts';
import { checkFits } from './room.ts';
import { checkSwap, KEEPS_VOLUMES } from './swap.ts';

export interface Storage {
  readonly storageClass?: string | undefined;
  readonly size?: string | undefined;
}

/** Returns a copy of a claim or claim template, changed to the given StorageClass or size. */
export function withStorage(claim: PersistentVolumeClaim, { storageClass, size }: Storage): PersistentVolumeClaim {
  const { resources } = claim.spec;
  const resized = { ...claim.spec, resources: { ...resources, requests: { ...resources.requests, storage: size! } } };
  const changed = size === undefined ? claim : { ...claim, spec: resized };
  const { spec, metadata } = changed;
  if (storageClass === undefined || storageClass === spec.storageClassName) return changed;
  // Drop the fields that are specific to the former StorageClass.
  const { volumeAttributesClassName: _, selector: __, ...rest } = spec;
  const { 'volume.beta.kubernetes.io/storage-class': legacy, ...annotations } = metadata.annotations ?? {};
  return {
    ...changed,
    metadata: legacy === undefined ? metadata : { ...metadata, annotations },
    spec: { ...rest, storageClassName: storageClass },
  };
}

/** Builds the new claim that receives this claim's data. @throws OperationError if the data cannot be copied */
function copyOf(claim: PersistentVolumeClaim, storage: Storage): PersistentVolumeClaim {
  if (claim.spec.volumeMode === 'Block') refuse(`claim ${nameOf(claim)} is a block device, and only files are copied`);
  if (claim.status?.phase !== 'Bound') refuse(`claim ${nameOf(claim)} has no volume to copy`);
  return withStorage(successorOf(claim), storage);
}

/** Describes the move of a member's present claims. @throws OperationError if their data cannot be copied */
export async function moveOf(
  { context }: Run,
  member: string,
  claims: readonly PersistentVolumeClaim[],
  storage: Storage,
  to: Relocation['to'] = {},
): Promise<Relocation> {
  const isOffline = (await whyAnyExclusive(context, claims)) !== undefined;
  return { member, claims: claims.map((claim) => copyOf(claim, storage)), to, isOffline };
}

/** Plans the moves. `where` describes the destination, and completes the phrase "copy the claim to". */
export async function planMoves(
  run: Run,
  view: View,
  relocations: readonly Relocation[],
  options: CopyOptions,
  where: string,
): Promise<Work> {
  if (relocations.length === 0) return NO_WORK;
  const members = restartOrder(
    relocations.map(({ member }) => memberIn(view, member)),
    view.snapshot,
  );
  await checkNewClaims(
    run,
    relocations.flatMap(({ claims }) => claims),
  );
  for (const { member, claims } of relocations) await checkSwap(run, memberIn(view, member), claims.map(nameOf));
  for (const { member, claims } of relocations)
    for (const claim of claims) await checkFits(run, memberIn(view, member).pod!, claim);
  const movers = new Movers(run, view.snapshot.facts.set, options, null);
  const asRoot = await movers.admit().catch((error: Error) => refuse(error.message));
  const waits = new Map<string, string>();
  for (const each of relocations) {
    const why = await whyReaderWaits(run, movers, memberIn(view, each.member), each);
    if (why !== undefined) waits.set(each.member, why);
  }
  const canRescue: NonNullable<Cure['canRescue']> = ({ name, pod }, snapshot) => {
    const { claims } = relocations.find(({ member }) => member === name)!;
    return pod !== null && rescuePlace(pod, claims.map(nameOf), snapshot) !== undefined;
  };
  const cure = { canRescue, followsRescue: isRescued(members[0]!, view.snapshot, { canRescue }) };
  const steps = members.map(({ name }): Step => {
    const wanted = relocations.find(({ member }) => member === name)!;
    const relocation = { ...wanted, isOffline: wanted.isOffline || waits.has(name) };
    return {
      name: 'move',
      description: `copy ${listed(relocation.claims.map(nameOf))} to ${where}, and restart ${name} on the copy`,
      run: (within) => relocate(within, view.set, relocation, options, `${name} moved to ${where}`, cure),
    };
  });
  const pods = { ...PODS, namespace: run.options.namespace };
  return inSequence(await planStops(run, view, members, { getsVolumes: true, cure: { canRescue } }), {
    steps,
    volumeSets: relocations.length,
    risks: noted('fallback', [
      KEEPS_VOLUMES,
      ...suggestJob(run.context, requestedBytes(relocations.flatMap(({ claims }) => claims))),
      ...(relocations.some(({ isOffline }) => isOffline)
        ? ['a claim that only one pod can mount is copied entirely while its member is down']
        : []),
      ...[...new Set(waits.values())].map(offlineRisk),
      ...(asRoot ? [] : ["movers may not run as root here, so the workload's user will own all files"]),
    ]),
    needs: [...permissions(pods, 'create', 'delete'), ...permissions({ ...pods, subresource: 'exec' }, 'create')],
  });
}

/**
 * Plans a health check for the members that an earlier run moved, unless they are known to be fine. Their claims are
 * already at the destination, so a rerun would otherwise report success even if they never started there.
 */
export async function planRechecks(
  run: Run,
  { snapshot }: View,
  members: readonly Member[],
  moving: readonly Relocation[],
): Promise<Work> {
  const sets = await setsIn(run.context, run.options.namespace);
  const kept = sets.filter((each) => each.kind === 'member').filter(({ replacement }) => replacement === 'copy');
  const isInDoubt = (member: Member): boolean => {
    const latest = kept.findLast((each) => each.member === member.name);
    if (latest === undefined || moving.some((each) => each.member === member.name)) return false;
    const trouble = whyNotBack(member, snapshot) ?? whyUnsteady(member, snapshot.now);
    return latest.phase !== 'outdated' || (trouble !== null && isRecent(latest, snapshot.now));
  };
  return { steps: members.filter(isInDoubt).map(steadyCheck) };
}
