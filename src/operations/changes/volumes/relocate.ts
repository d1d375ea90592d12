// Moves a member to new volumes: copies the data while the member runs, stops the member, copies what has changed
// since, and starts the member on the copies.

import { quantityValue } from '../../../base/quantity.ts';
import { NODES, PERSISTENT_VOLUME_CLAIMS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { OperationError } from '../../base/context.ts';
import { claimNames } from '../../base/facts/pod-facts.ts';
import type { PersistentVolumeClaim, StatefulSet } from '../../base/observed.ts';
import { create } from '../../custody/created.ts';
import { bindingOf, parkedClaim } from '../../custody/swap/bindings.ts';
import { classOf } from '../../custody/swap/preflight.ts';
import { volumeOf } from '../../custody/swap/rebind.ts';
import { newSetId } from '../../custody/swap/swap.ts';
import type { VolumeSet } from '../../custody/volume-sets/set.ts';
import { parkedName } from '../../custody/volume-sets/set.ts';
import { type Mover, type MoverOptions, Movers } from '../../movers/mover.ts';
import { VOLUMES } from '../../movers/mover-pod.ts';
import { nameOf } from '../../workload/objects.ts';
import { whyCordoned } from '../../workload/pods/cordons.ts';
import { affinitiesOf } from '../../workload/pods/nodes.ts';
import type { Run } from '../change.ts';
import type { Gate } from '../gate/evict.ts';
import type { Cure } from '../gate/full-volume.ts';
import { podNamed } from '../gate/hold.ts';
import { memberIn } from '../gate/view.ts';
import { waitUntil, withStallLimit } from '../wait.ts';
import { type Copy, checkRoom, copyLive, finishCopy, isWhollyRead } from './copy.ts';
import { confines, type Destination, isGiven, placedLike, placeText, selectorOf } from './placement.ts';
import { rescuePlace, saveToNewVolume } from './rescue.ts';
import { restartOnVolumes } from './restart-on.ts';
import { claimInService } from './swap.ts';

export interface CopyOptions extends MoverOptions {
  /**
   * Verifies the copy by file contents as well as by the file listing. This reads the old and the new volume in full
   * while the member is down.
   */
  readonly checksums?: boolean | undefined;
}

export interface Relocation {
  readonly member: string;
  /** The new claims, as they will be once the member uses them. */
  readonly claims: readonly PersistentVolumeClaim[];
  readonly to: Destination;
  /** True if the old claims are read only once the member has stopped, because no mover could mount them before. */
  readonly isOffline: boolean;
}

const volumesOf = (run: Run, claims: readonly string[]): Promise<readonly (KubeObject | null)[]> =>
  Promise.all(claims.map(async (name) => volumeOf(run.context, await claimInService(run, name))));

/** Whether the new volumes can be provisioned on the member's own node, so that the member stays where it is. */
export async function staysPut({ context }: Run, { claims, to }: Relocation): Promise<boolean> {
  const classes = await Promise.all(claims.map((claim) => classOf(context, claim)));
  return (
    !isGiven(to) &&
    classes.every((each) => each?.volumeBindingMode === 'WaitForFirstConsumer' && !each.allowedTopologies)
  );
}

async function checkConfined(
  { context }: Run,
  { member, to }: Relocation,
  volumes: readonly (KubeObject | null)[],
): Promise<void> {
  if (isGiven(to) && !confines(volumes, to, (await context.client.list<KubeObject>(NODES)).items))
    throw new OperationError(
      `volumes of this class are not tied to ${placeText(to)}, so they cannot keep ${member} there. Use node affinity, or drain its node`,
    );
}

async function checkAllFit(copies: readonly Copy[], volumes: readonly (KubeObject | null)[]): Promise<void> {
  for (const [index, copy] of copies.entries())
    await checkRoom(copy, quantityValue(volumes[index]!.spec.capacity.storage));
}

/** A member's new volumes, still empty. */
interface Copies {
  readonly incoming: Pick<VolumeSet, 'id' | 'bindings'>;
  /** The pod that has mounted the new volumes. */
  readonly mover: string;
  /** Saves a member whose own volume is full to the new one. `finish` then puts that data in place. */
  readonly rescue: NonNullable<Gate['rescue']>;
  /** Copies while the member runs. */
  begin(): Promise<void>;
  /** Copies the rest once the member has stopped, stops the movers, and returns each volume's digest. */
  finish(): Promise<readonly string[]>;
  /** Whether the finished copies have every file of the old volumes. */
  areWhole(): boolean;
}

export async function withCopies(
  run: Run,
  set: StatefulSet,
  relocation: Relocation,
  options: CopyOptions,
  use: (copies: Copies) => Promise<void>,
): Promise<void> {
  const { context } = run;
  const { member, claims, to } = relocation;
  const id = newSetId(context, 'new');
  const names = claims.map(nameOf);
  const oldMounts = names.map((claim, index) => ({ volume: `old-${index}`, claim, readOnly: true }));
  const newMounts = names.map((claim, index) => ({ volume: `new-${index}`, claim: parkedName(claim, id) }));
  const pod = await podNamed(run, member);
  if (pod === null) throw new OperationError(`${member} has no pod`);
  const node = pod.spec.nodeName;
  const isBeside = node !== undefined && (await staysPut(run, relocation));
  // Where possible, use a single mover that mounts both the old and the new volume, because that copies fastest.
  const isShared = isBeside && !relocation.isOffline;
  const isDirect = !isShared && context.transfer !== 'api-server';
  const staying = await volumesOf(
    run,
    claimNames(pod).filter((name) => !names.includes(name)),
  );
  const watched = withStallLimit(run);
  const readers = new Movers(watched, set, { ...options, isUrgent: relocation.isOffline }, null);
  const writers = new Movers(
    { ...watched, adaptPod: async (mover) => placedLike(mover, set, member, node) },
    set,
    options,
    null,
  );
  const stopMovers = (wait: boolean) => Promise.all([readers.stopAll(wait), writers.stopAll(wait)]);

  const whole = new Set<string>();
  const connect = async (target: Mover, volumes: readonly (KubeObject | null)[]): Promise<readonly Copy[]> => {
    const within = affinitiesOf(await volumesOf(run, names));
    const source = isShared
      ? target
      : await readers.start({ mounts: oldMounts, readOnly: true, node, within, isDirect });
    const copies = names.map((claim, index) => ({
      claim,
      from: { mover: source, path: `${VOLUMES}/${oldMounts[index]!.volume}` },
      to: { mover: target, path: `${VOLUMES}/${newMounts[index]!.volume}` },
    }));
    await checkAllFit(copies, volumes);
    for (const { claim, from } of copies) if (await isWhollyRead(context, claim, from)) whole.add(claim);
    return copies;
  };

  try {
    for (const claim of claims)
      await create(run, { ...PERSISTENT_VOLUME_CLAIMS, namespace: run.options.namespace }, parkedClaim(claim, id));
    const target = await writers.start({
      mounts: [...newMounts, ...(isShared ? oldMounts : [])],
      readOnly: false,
      isDirect,
      within: [...affinitiesOf(staying), ...[isBeside ? { node } : to].filter(isGiven).map(selectorOf)],
    });
    const staged = await Promise.all(newMounts.map(({ claim }) => claimInService(run, claim)));
    const volumes = await Promise.all(staged.map((claim) => volumeOf(context, claim)));
    if (volumes.includes(null)) throw new OperationError(`a new claim of ${member} has lost its volume`);
    await checkConfined(run, relocation, [...volumes, ...staying]);
    const early = relocation.isOffline ? null : await connect(target, volumes);
    let install: (() => Promise<unknown>) | undefined;
    await use({
      incoming: { id, bindings: claims.map((claim, index) => bindingOf(claim, volumes[index]!, staged[index])) },
      mover: target.name,
      areWhole: () => names.every((claim) => whole.has(claim)),
      async rescue(view, seconds) {
        const { claim, path } = rescuePlace(memberIn(view, member).pod!, names, view.snapshot)!;
        const { volume, claim: parked } = newMounts[names.indexOf(claim)]!;
        const to = { claim: parked, mover: target, path: `${VOLUMES}/${volume}` };
        install = undefined;
        install = await saveToNewVolume(run, view, member, to, path, seconds);
      },
      async begin() {
        for (const copy of early ?? []) await copyLive(context, copy);
        await waitUntil(run, `a node accepts ${member}`, () => whyCordoned(context, pod, volumes));
      },
      async finish() {
        // Check the size again. The data may have grown since the first check, for example by a dump at shutdown.
        await checkAllFit(early ?? [], volumes);
        const digests: string[] = [];
        for (const copy of early ?? (await connect(target, volumes)))
          digests.push(await finishCopy(context, copy, options.checksums === true));
        await install?.();
        await stopMovers(true);
        return digests;
      },
    });
  } finally {
    await stopMovers(false);
  }
}

export const relocate = (
  run: Run,
  set: StatefulSet,
  relocation: Relocation,
  options: CopyOptions,
  reason: string,
  cure: Cure,
): Promise<void> =>
  withCopies(run, set, relocation, options, async ({ incoming, rescue, begin, finish, areWhole }) => {
    await begin();
    await restartOnVolumes(
      run,
      { set, member: relocation.member, incoming, gate: { cure, rescue }, reason, supersedes: areWhole },
      { beforeSwap: finish },
    );
  });
