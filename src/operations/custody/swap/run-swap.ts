// Carries out the steps of custody/swap/next-step.ts. No volume is deleted or written to.

import { deepEqual } from '../../../base/json.ts';
import { type Context, OperationError } from '../../base/context.ts';
import { reason } from '../../base/reason.ts';
import { listed } from '../../base/text.ts';
import { nameOf } from '../../workload/objects.ts';
import type { Binding, Swap, VolumeSet } from '../volume-sets/set.ts';
import { isWhole, NO_BACKUPS, ownParts, setName, volumeNames } from '../volume-sets/set.ts';
import { createSet, setsIn, updateSet } from '../volume-sets/store.ts';
import { bindingOf, displaces, inheritingRetain, parkedBindings, sortNewcomers, successorOf } from './bindings.ts';
import { hasIncoming, nextStep, type Slot, type SwapState } from './next-step.ts';
import { createPlaceholders } from './placeholders.ts';
import { claimsIn, rebind, retain, volumeNamed, volumeOf, whyLost } from './rebind.ts';

/** A swap takes about five steps. More means that another client keeps undoing them. */
const MAX_STEPS = 20;

/** What stops for a swap: one member, or a whole workload. */
export interface Scope<Set extends VolumeSet> extends Pick<SwapState, 'isCopy'> {
  pods(): Promise<SwapState['pods']>;
  stop(swap: Swap<Set>): Promise<void>;
  /** Called repeatedly while something holds up the deletion of a claim. */
  freeClaims(): Promise<void>;
}

interface SwapEnd<Set> {
  readonly step: 'rebind' | 'abandon' | 'reverse';
  readonly outgoing: Set;
  /** Volumes that the claims got during the swap, because a controller recreated them. They are kept too. */
  readonly strays: readonly VolumeSet[];
}

export async function displacedBy(context: Context, incoming: VolumeSet): Promise<readonly Binding[]> {
  const claims = (await claimsIn(context, incoming.namespace)).filter((each) => displaces(incoming, nameOf(each)));
  return Promise.all(claims.map(async (each) => bindingOf(successorOf(each), await volumeOf(context, each), each)));
}

export async function checkWhole(context: Context, set: VolumeSet, advice = ''): Promise<void> {
  for (const binding of set.bindings) {
    const why = await whyLost(context, set, binding);
    if (why !== null)
      throw new OperationError(
        `volume set ${setName(set)} is incomplete: PersistentVolume ${binding.volume?.name}, for claim ${nameOf(binding.claim)}, ${why}${advice}`,
      );
  }
}

async function slotsOf(context: Context, { outgoing, incoming }: Swap<VolumeSet>): Promise<readonly Slot[]> {
  const claims = await claimsIn(context, incoming.namespace);
  const names = new Set([...incoming.bindings, ...outgoing.bindings].map(({ claim }) => nameOf(claim)));
  const slots = [...names].map(async (name) => {
    const volumeIn = ({ bindings }: VolumeSet) => bindings.find(({ claim }) => nameOf(claim) === name)?.volume?.name;
    const live = claims.find((each) => nameOf(each) === name);
    const isBound = live !== undefined && !live.metadata.deletionTimestamp && (await volumeOf(context, live)) !== null;
    return { from: volumeIn(outgoing), to: volumeIn(incoming), holds: live?.spec.volumeName, isBound };
  });
  return Promise.all(slots);
}

/** Whether a volume of this set is reserved for a member's claim, so that pods may have used it. */
export async function isCommitted(context: Context, { bindings }: Pick<VolumeSet, 'bindings'>): Promise<boolean> {
  for (const { claim, volume } of bindings)
    if ((await volumeNamed(context, volume?.name))?.spec.claimRef?.name === nameOf(claim)) return true;
  return false;
}

/** A volume that is gone is dropped from its set, so that it does not block the swap. */
export async function withoutLost<Set extends VolumeSet>(context: Context, set: Set): Promise<Set> {
  const bindings: Binding[] = [];
  for (const each of set.bindings)
    bindings.push((await whyLost(context, set, each)) === null ? each : { claim: each.claim });
  return { ...set, bindings };
}

export const hasAllVolumes = async (context: Context, set: VolumeSet): Promise<boolean> =>
  volumeNames(await withoutLost(context, set)).length === volumeNames(set).length;

const stemOf = ({ id }: VolumeSet): string => id.replace(/-\w+$/, '');

const ownerOf = (set: VolumeSet): string => (set.kind === 'member' ? set.member : nameOf(set.workload));

function straySet(outgoing: VolumeSet, bindings: readonly Binding[], earlier: number): VolumeSet {
  const owner = ownerOf(outgoing);
  const fields = {
    namespace: outgoing.namespace,
    id: `${stemOf(outgoing)}-${earlier + 1}-stray`,
    createdAt: outgoing.createdAt,
    reason: `${owner} got them during an unfinished swap`,
    workload: outgoing.workload,
    bindings,
    phase: 'kept',
  } as const;
  if (outgoing.kind === 'member') return { ...fields, kind: 'member', member: owner, replacement: 'copy', held: [] };
  if (!isWhole(outgoing) || ownParts(outgoing) !== undefined) return { ...fields, kind: 'readable' };
  const { workloadUid, templates } = outgoing;
  return { ...fields, ...NO_BACKUPS, kind: 'workload', workloadUid, templates, objects: [], leaderRecords: [] };
}

/** The outgoing set and the stray ones, as they should be recorded. `found` is what the claims hold now. */
async function leavingSets<Set extends VolumeSet>(
  context: Context,
  swap: Swap<Set>,
  records: readonly VolumeSet[],
  found: readonly Binding[],
) {
  const isStray = ({ id }: VolumeSet): boolean =>
    id.endsWith('-stray') && id !== swap.incoming.id && id.startsWith(`${stemOf(swap.outgoing)}-`);
  const strays = await Promise.all(records.filter(isStray).map((each) => withoutLost(context, each)));
  const known = strays.flatMap(volumeNames);
  const recorded = records.find((each): each is Set => each.id === swap.outgoing.id);
  const outgoing = await withoutLost(context, recorded ?? swap.outgoing);
  const sorted = sortNewcomers(
    { ...swap, outgoing },
    found.filter(({ volume }) => !known.includes(volume?.name ?? '')),
  );
  if (sorted.strays.length > 0) strays.push(straySet(outgoing, sorted.strays, strays.length));
  return { outgoing: { ...outgoing, bindings: sorted.outgoing }, strays };
}

async function observe<Set extends VolumeSet>(context: Context, planned: Swap<Set>, scope: Scope<Set>) {
  const incoming = await withoutLost(context, planned.incoming);
  const swap = { ...planned, incoming };
  const records = await setsIn(context, incoming.namespace);
  const pods = await scope.pods();
  const slots = await slotsOf(context, swap);
  const found = await displacedBy(context, incoming);
  // Pods that stay also keep the empty claims that they have got.
  const stays = pods === 'wanted' && hasIncoming(slots);
  const { outgoing, strays } = await leavingSets(context, swap, records, stays ? [] : found);
  const entering = inheritingRetain(incoming.bindings, outgoing.bindings).filter(
    ({ claim, volume }) => volume || !stays || !found.some((each) => nameOf(each.claim) === nameOf(claim)),
  );
  const leaving: readonly VolumeSet[] = [outgoing, ...strays];
  const unrecorded = leaving
    .map((set) => ({ set, record: records.find(({ id }) => id === set.id) }))
    .filter(({ set, record }) => !deepEqual(volumeNames(set), record ? volumeNames(record) : []));
  // The old volumes leave the claims first, so that no pod can start on them any more.
  const bindings = [...leaving.flatMap(parkedBindings), ...entering];
  const volumes = await Promise.all(volumeNames({ bindings }).map((name) => volumeNamed(context, name)));
  const isRetained = volumes.every((each) => each?.spec.persistentVolumeReclaimPolicy === 'Retain');
  const state: SwapState = {
    slots,
    pods,
    isWhole: deepEqual(volumeNames(incoming), volumeNames(planned.incoming)),
    isRetained,
    isRecorded: unrecorded.length === 0,
    isCopy: scope.isCopy,
  };
  return { state, outgoing, strays, unrecorded, bindings };
}

/** Begins or continues a swap. The caller holds the lock, and starts the pods again afterwards. */
export async function runSwap<Set extends VolumeSet>(
  context: Context,
  swap: Swap<Set>,
  scope: Scope<Set>,
): Promise<SwapEnd<Set>> {
  const { incoming } = swap;
  for (let count = 0; count < MAX_STEPS; count++) {
    const { state, outgoing, strays, unrecorded, bindings } = await observe(context, swap, scope);
    const step = nextStep(state);
    switch (step) {
      case 'record':
        for (const { set, record } of unrecorded)
          await (record ? updateSet(context, set, { bindings: set.bindings }) : createSet(context, set));
        break;
      case 'retain':
        await retain(context, bindings);
        break;
      case 'stop':
        await scope.stop({ outgoing, incoming });
        break;
      case 'rebind':
        if (!(await createPlaceholders(context, { outgoing, incoming }, scope.freeClaims))) break;
        if (strays.length > 0)
          context.warn(
            'guarded',
            reason(
              'StrayWritesKept',
              { subject: ownerOf(outgoing), kept: strays.map(setName) },
              (p) =>
                `${p.subject} got empty volumes during an unfinished swap. Any writes to those are kept as ${listed(p.kept)}`,
            ),
          );
        await rebind(context, incoming.namespace, bindings, scope.freeClaims);
        return { step, outgoing, strays };
      default:
        return { step, outgoing, strays };
    }
  }
  throw contested(incoming);
}

export function contested(incoming: VolumeSet): OperationError {
  return new OperationError(
    `another client keeps changing the claims of ${nameOf(incoming.workload)}. Suspend it, and run the command again`,
  );
}
