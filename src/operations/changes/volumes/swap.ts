// Swaps the volumes of one stopped member, while a finalizer keeps its pod from being replaced. The old volumes are
// kept.

import { rfc3339Micro } from '../../../base/time.ts';
import { NODES, PERSISTENT_VOLUME_CLAIMS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { isStatus } from '../../../schema/status.ts';
import { nullIfMissing, unlessForbidden } from '../../backup/manifests.ts';
import { claimIn, podsIn } from '../../backup/pods/claims.ts';
import { bindingOf, exchangesOf, inheritingRetain, parkedBindings, successorOf } from '../../backup/swap/bindings.ts';
import { detached, nameOf } from '../../backup/swap/objects.ts';
import { checkSwappable } from '../../backup/swap/preflight.ts';
import { rebind, restorePolicies, volumeOf } from '../../backup/swap/rebind.ts';
import { holdersOf } from '../../backup/swap/stop.ts';
import { newSetId } from '../../backup/swap/swap.ts';
import {
  type Binding,
  createSet,
  forgetSet,
  type Swap,
  setName,
  setsIn,
  type VolumeSet,
  volumeNames,
} from '../../backup/swap/volume-set.ts';
import { OperationError } from '../../base/context.ts';
import { isNodeReady } from '../../base/facts/node-facts.ts';
import type { Member } from '../../base/facts/set-facts.ts';
import type { Node } from '../../base/observed.ts';
import { beforeCopying, type Observation, withReturning, withStates } from '../../custody/decide.ts';
import { updateLedger } from '../../custody/ledger.ts';
import { type Run, refuse } from '../change.ts';
import { ANY_REFUSAL, evictMember, type Gate } from '../gate/evict.ts';
import { heldPod, podNamed, untilStopped } from '../gate/hold.ts';

export const KEEPS_VOLUMES = 'the old volumes are kept, and cost storage, until you release them';

/** @throws OperationError if the claim is missing or being deleted */
export async function claimInService({ context, options: { namespace } }: Run, name: string): Promise<KubeObject> {
  const claim = await claimIn(context, namespace, name);
  if (claim !== null && !claim.metadata.deletionTimestamp) return claim;
  throw new OperationError(
    `claim ${name} ${claim === null ? 'does not exist' : `is being deleted. See: perdure why pvc/${name} -n ${namespace}`}`,
  );
}

const checkClaims = ({ context, options }: Run, member: string, claims: readonly string[]): Promise<void> =>
  checkSwappable(context, options.namespace, null, claims, (pod) => nameOf(pod) === member);

/** Checks in advance that a member's claims can be swapped. @throws OperationError if the swap would get stuck */
export async function checkSwap(run: Run, { name, pod }: Member, claims: readonly string[]): Promise<void> {
  if (pod === null) refuse(`${name} has no pod. See: perdure why sts/${run.options.name} -n ${run.options.namespace}`);
  const { nodeName } = pod.spec;
  const node = nodeName ? await run.context.client.get(NODES, nodeName).catch(unlessForbidden) : null;
  if (node !== null && !isNodeReady(node as unknown as Node))
    refuse(
      `node ${nodeName} is not Ready, so it cannot confirm that ${name} has stopped. See: perdure why node/${nodeName}`,
    );
  await checkClaims(run, name, claims);
}

/** New volumes, or a kept `VolumeSet`, which has a `createdAt`. */
export type Incoming = Pick<VolumeSet, 'id' | 'bindings'> & Partial<Pick<VolumeSet, 'createdAt'>>;

interface Details {
  readonly reason: string;
  /** True if the incoming volumes will have all the data of the present ones. */
  readonly supersedes: boolean;
  /** The database before the member stopped. */
  readonly found?: Observation;
}

/**
 * Binds a member's claims to other volumes. `bindings` pairs each claim with its new volume, and `id` names the
 * `VolumeSet` that those volumes come from. The old volumes are kept, and returned as a new `VolumeSet`.
 */
export async function swapMember(
  run: Run,
  workload: KubeObject,
  member: string,
  { id, bindings, createdAt: keptAt }: Incoming,
  { reason, supersedes, found }: Details,
): Promise<VolumeSet> {
  const { context, options, journal } = run;
  const names = bindings.map(({ claim }) => nameOf(claim));
  const displaced: Binding[] = [];
  for (const name of names) {
    // The stopped pod keeps a claim that a user has just deleted, so its volume can still be saved.
    const claim = (await claimIn(context, options.namespace, name)) ?? (await claimInService(run, name));
    displaced.push(bindingOf(successorOf(claim), await volumeOf(context, claim)));
  }
  await checkClaims(run, member, names);
  await untilStopped(run, member);
  const common = {
    namespace: options.namespace,
    createdAt: rfc3339Micro(context.clock.now()),
    member,
    reason,
    workload: detached(workload),
    templates: [],
    objects: [],
  };
  const outgoing = {
    ...common,
    id: newSetId(context, 'old'),
    bindings: displaced,
    isRebuilt: bindings.every(({ volume }) => !volume),
    held:
      typeof found?.reading === 'object'
        ? found.reading.evidence.leaders.filter((each) => each.member === member)
        : undefined,
  };
  if (outgoing.isRebuilt && displaced.some(({ volume }) => volume?.reclaimPolicy === 'Retain'))
    context.warn(`the old volumes of ${member} have the reclaim policy Retain. The new ones get that of their class`);
  const incoming = { ...common, id, bindings: inheritingRetain(bindings, displaced) };
  await updateLedger(context, options, (ledger) => {
    const entering = keptAt === undefined ? ledger : withReturning(ledger, volumeNames(incoming));
    return supersedes
      ? beforeCopying(entering, exchangesOf({ outgoing, incoming }), found)
      : withStates(entering, volumeNames(outgoing), 'unique');
  });
  await journal.save({ swap: { outgoing, incoming } });
  if (!(await settleSwap(run))) throw new OperationError(`${member} was restarted on its old volumes`);
  return outgoing;
}

/**
 * Removes the pvc-protection finalizer from the deleted claims, which would otherwise remain until the stopped pod is
 * gone. We cannot let the pod go first, because the StatefulSet would recreate it before our replacement claims exist.
 */
async function freeClaims(run: Run, { namespace, member, bindings }: VolumeSet): Promise<void> {
  const { context } = run;
  // Without our finalizer, a pod of the member's name may be running on the claims.
  if ((await heldPod(run)) === null) return;
  const others = (await podsIn(context, namespace)).filter(({ metadata }) => metadata.name !== member);
  for (const name of bindings.map(({ claim }) => nameOf(claim))) {
    const { uid, deletionTimestamp } = (await claimIn(context, namespace, name))?.metadata ?? {};
    if (!deletionTimestamp || holdersOf([name], others).length > 0) continue;
    const metadata = { uid, '$deleteFromPrimitiveList/finalizers': ['kubernetes.io/pvc-protection'] };
    await context.client
      .patch({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, name, 'strategic', { metadata })
      .catch(nullIfMissing);
  }
}

/** Whether each claim is bound to its volume in the set. A claim that starts empty may have any but the `former` ones. */
async function isInService({ context }: Run, { namespace, bindings }: VolumeSet, former: VolumeSet): Promise<boolean> {
  for (const { claim, volume } of bindings) {
    const live = await claimIn(context, namespace, nameOf(claim));
    if (live === null || live.metadata.deletionTimestamp) return false;
    if (
      volume
        ? (await volumeOf(context, live))?.metadata.name !== volume.name
        : volumeNames(former).includes(live.spec.volumeName)
    )
      return false;
  }
  return true;
}

/** The member's claims that have a volume of neither set, because the StatefulSet controller has recreated them. */
async function strangersOf({ context }: Run, { outgoing, incoming }: Swap): Promise<readonly Binding[]> {
  const known = [...volumeNames(outgoing), ...volumeNames(incoming)];
  const found: Binding[] = [];
  for (const { claim } of incoming.bindings.filter(({ volume }) => volume)) {
    const live = await claimIn(context, incoming.namespace, nameOf(claim));
    const volume = live && (await volumeOf(context, live));
    if (live && volume && !known.includes(nameOf(volume))) found.push(bindingOf(successorOf(live), volume));
  }
  return found;
}

const keep = ({ context }: Run, set: VolumeSet): Promise<void> =>
  createSet(context, set).catch((error: unknown) =>
    isStatus(error, 'AlreadyExists') ? undefined : Promise.reject(error),
  );

/** Stopping a member that runs on the wrong volumes is the repair, so no gate may hold it. */
const REPAIR: Gate = { judge: () => ({ kind: 'allowed' }), answers: ANY_REFUSAL };

/**
 * Takes control again after the finalizer that kept the member stopped was removed. The member may since have run on
 * its old volumes, which makes their copies outdated, or on empty ones. Returns false if nothing is left to swap.
 */
async function regain(run: Run): Promise<boolean> {
  const { context, options, journal } = run;
  const { outgoing, incoming, isReversed } = journal.state.swap!;
  const { namespace, member = '' } = outgoing;
  const claims = await Promise.all(outgoing.bindings.map(({ claim }) => claimIn(context, namespace, nameOf(claim))));
  if (!isReversed && claims.some((claim) => volumeNames(outgoing).includes(claim?.spec.volumeName))) {
    const isUntouched = await isInService(run, outgoing, incoming);
    await updateLedger(context, options, (ledger) => withReturning(ledger, volumeNames(outgoing)));
    if (isUntouched) {
      await restorePolicies(context, namespace, [...outgoing.bindings, ...parkedBindings(incoming)]);
      await forgetSet(context, outgoing);
      await journal.save({ swap: undefined });
      return false;
    }
    await journal.save({ swap: { outgoing: incoming, incoming: outgoing, isReversed: true } });
  }
  const swap = journal.state.swap!;
  const hasPod = (await podNamed(run, member)) !== null;
  if (hasPod && !(await isInService(run, swap.incoming, swap.outgoing))) await evictMember(run, member, REPAIR, true);
  return true;
}

/**
 * Completes the swap that the journal records. If the member may have run on its old volumes since the swap was
 * recorded, leaves it on those, and returns false.
 */
export async function settleSwap(run: Run): Promise<boolean> {
  const { context, journal } = run;
  if (journal.state.swap === undefined) return false;
  if ((await heldPod(run)) === null && !(await regain(run))) return false;
  const { swap, keptVolumes = [] } = journal.state;
  const { outgoing, incoming, isReversed } = swap;
  const reason = `${outgoing.member} started on them during an unfinished swap`;
  const id = outgoing.id.replace(/-\w+$/, '-stray');
  const recorded = (await setsIn(context, outgoing.namespace)).find((each) => each.id === id);
  const strangers = recorded ?? { ...outgoing, id, reason, bindings: await strangersOf(run, swap) };
  const sets = [outgoing, strangers].filter((each) => volumeNames(each).length > 0);
  for (const set of sets) await keep(run, set);
  if (sets.includes(strangers))
    context.warn(`${reason.replace('them', 'empty volumes')}. Any writes to those are kept as ${setName(strangers)}`);
  // Move the old volumes off the member's claims first, so that no pod can start on them any more.
  const bindings = [...sets.flatMap(parkedBindings), ...incoming.bindings];
  await rebind(context, outgoing.namespace, bindings, () => freeClaims(run, outgoing));
  await forgetSet(context, incoming);
  const names = [...keptVolumes.filter((each) => each !== setName(incoming)), ...sets.map(setName)];
  await journal.save({ swap: undefined, keptVolumes: names });
  return !isReversed;
}
