// Swaps the volumes of one stopped member, while a finalizer keeps its pod from being replaced. The old volumes are
// kept.

import { rfc3339Micro } from '../../../base/time.ts';
import { PERSISTENT_VOLUME_CLAIMS } from '../../../client/resources.ts';
import { OperationError } from '../../base/context.ts';
import { claimNames, isTerminating } from '../../base/facts/pod-facts.ts';
import type { Member } from '../../base/facts/set-facts.ts';
import type { PersistentVolumeClaim, Pod, StatefulSet } from '../../base/observed.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { beforeCopying, type Observation, withReturning, withStates } from '../../custody/decide.ts';
import { updateLedger } from '../../custody/ledger.ts';
import { bindingOf, exchangesOf, inheritingRetain, parkedBindings, successorOf } from '../../custody/swap/bindings.ts';
import { checkSwappable } from '../../custody/swap/preflight.ts';
import { restorePolicies, volumeOf } from '../../custody/swap/rebind.ts';
import { runSwap, type Scope } from '../../custody/swap/run-swap.ts';
import { holdersOf } from '../../custody/swap/stop.ts';
import { newSetId } from '../../custody/swap/swap.ts';
import type { Binding, MemberSet, VolumeSet } from '../../custody/volume-sets/set.ts';
import { setName, volumeNames } from '../../custody/volume-sets/set.ts';
import { forgetSet } from '../../custody/volume-sets/store.ts';
import { detached, nameOf } from '../../workload/objects.ts';
import { claimIn, podsIn } from '../../workload/pods/claims.ts';
import { whyStopUnconfirmed } from '../../workload/pods/dead-nodes.ts';
import { type Run, refuse } from '../change.ts';
import type { MemberSwap } from '../change-record.ts';
import { ANY_REFUSAL, evictMember, type Gate } from '../gate/evict.ts';
import { heldPod, isHeld, podNamed, untilStopped } from '../gate/hold.ts';

export const KEEPS_VOLUMES = 'the old volumes are kept, and cost storage, until you release them';

/** @throws OperationError if the claim is missing or being deleted */
export async function claimInService(
  { context, options: { namespace } }: Run,
  name: string,
): Promise<PersistentVolumeClaim> {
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
  const why = await whyStopUnconfirmed(run.context, [pod]);
  if (why !== undefined) refuse(why);
  await checkClaims(run, name, claims);
}

/** New volumes, or a kept `VolumeSet`, which has a `createdAt`. `isSeeded` means that a rebuild has filled them. */
export type Incoming = Pick<VolumeSet, 'id' | 'bindings'> &
  Partial<Pick<VolumeSet, 'createdAt'>> & { readonly isSeeded?: true };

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
  workload: StatefulSet,
  member: string,
  { id, bindings, createdAt: keptAt, isSeeded }: Incoming,
  { reason, supersedes, found }: Details,
): Promise<MemberSet> {
  const { context, options, journal } = run;
  const names = bindings.map(({ claim }) => nameOf(claim));
  const displaced: Binding[] = [];
  for (const name of names) {
    // The stopped pod keeps a claim that a user has just deleted, so its volume can still be saved.
    const claim = (await claimIn(context, options.namespace, name)) ?? (await claimInService(run, name));
    displaced.push(bindingOf(successorOf(claim), await volumeOf(context, claim), claim));
  }
  await checkClaims(run, member, names);
  await untilStopped(run, member);
  const common = {
    kind: 'member',
    phase: 'kept',
    namespace: options.namespace,
    createdAt: rfc3339Micro(context.clock.now()),
    member,
    reason,
    workload: detached(workload),
  } as const;
  const startsEmpty = bindings.every(({ volume }) => !volume);
  const leaders = typeof found?.reading === 'object' ? found.reading.evidence.leaders : [];
  const outgoing: MemberSet = {
    ...common,
    id: newSetId(context, 'old'),
    bindings: displaced,
    replacement: isSeeded || startsEmpty ? 'rebuild' : 'copy',
    held: leaders.filter((each) => each.member === member),
  };
  if (startsEmpty && !isSeeded && displaced.some(({ volume }) => volume?.reclaimPolicy === 'Retain'))
    context.warn(
      'next-step',
      `the old volumes of ${member} have the reclaim policy Retain. The new ones get that of their class, so set it on them if you need it`,
    );
  const incoming: MemberSet = {
    ...common,
    id,
    bindings: inheritingRetain(bindings, displaced),
    replacement: 'copy',
    held: [],
  };
  await updateLedger(context, options, (ledger) => {
    const entering = keptAt === undefined ? ledger : withReturning(ledger, volumeNames(incoming));
    return supersedes
      ? beforeCopying(entering, exchangesOf({ outgoing, incoming }), found)
      : withStates(entering, volumeNames(outgoing), 'unique');
  });
  await journal.save({ replacement: { kind: 'member-swap', phase: 'prepared', swap: { outgoing, incoming } } });
  if (!(await settleSwap(run))) throw new OperationError(`${member} was restarted on its old volumes`);
  return outgoing;
}

/**
 * Removes the pvc-protection finalizer from the deleted claims, which would otherwise remain until the stopped pod is
 * gone. We cannot let the pod go first, because the StatefulSet would recreate it before our replacement claims exist.
 */
async function unprotect({ context, options: { namespace } }: Run, claims: readonly string[], others: readonly Pod[]) {
  for (const name of claims) {
    const { uid, deletionTimestamp } = (await claimIn(context, namespace, name))?.metadata ?? {};
    if (!deletionTimestamp || holdersOf([name], others).length > 0) continue;
    const metadata = { uid, '$deleteFromPrimitiveList/finalizers': ['kubernetes.io/pvc-protection'] };
    await context.client
      .patch({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, name, 'strategic', { metadata })
      .catch(nullIfMissing);
  }
}

async function freeClaims(run: Run, { namespace, member, bindings }: MemberSet): Promise<void> {
  // Without our finalizer, a pod of the member's name may be running on the claims.
  if ((await heldPod(run)) === null) return;
  const others = (await podsIn(run.context, namespace)).filter(({ metadata }) => metadata.name !== member);
  await unprotect(
    run,
    bindings.map(({ claim }) => nameOf(claim)),
    others,
  );
}

/** Does the same for all claims of those of these members that our finalizer keeps stopped. */
export async function freeClaimsOf(run: Run, members: readonly string[]): Promise<void> {
  const pods = await podsIn(run.context, run.options.namespace);
  const stopped = pods.filter((pod) => members.includes(nameOf(pod)) && isHeld(pod) && isTerminating(pod));
  const others = pods.filter((pod) => !stopped.includes(pod));
  await unprotect(run, stopped.flatMap(claimNames), others);
}

/** Stopping a member that runs on the wrong volumes is the repair, so no gate may hold it. */
const REPAIR: Gate = { judge: () => ({ kind: 'allowed' }), answers: ANY_REFUSAL };

/** If another client has removed the finalizer, the member may since have run on its old volumes, or on empty ones. */
function memberScope(run: Run, { phase, swap: { outgoing } }: MemberSwap): Scope<MemberSet> {
  const { member } = outgoing;
  let isAbsent = false;
  return {
    isCopy: phase !== 'undoing',
    pods: async () => (isAbsent || (await heldPod(run)) !== null ? 'stopped' : 'wanted'),
    async stop() {
      isAbsent = (await podNamed(run, member)) === null;
      if (!isAbsent) await evictMember(run, member, REPAIR, true);
    },
    freeClaims: () => freeClaims(run, outgoing),
  };
}

/**
 * Runs the swap that the journal records. If the member may have run on its old volumes since the swap was recorded,
 * leaves it on those, and returns false.
 */
export async function settleSwap(run: Run): Promise<boolean> {
  const { context, options, journal } = run;
  const { replacement, keptVolumes } = journal.state;
  if (replacement?.kind !== 'member-swap') return false;
  const { phase, swap } = replacement;
  const { incoming } = swap;
  const { step, outgoing, strays } = await runSwap(context, swap, memberScope(run, replacement));
  if (step === 'rebind') {
    await forgetSet(context, incoming);
    const kept = [outgoing, ...strays].filter((each) => volumeNames(each).length > 0).map(setName);
    await journal.save({
      replacement: undefined,
      keptVolumes: [...keptVolumes.filter((each) => each !== setName(incoming)), ...kept],
    });
    return phase !== 'undoing';
  }
  await updateLedger(context, options, (ledger) => withReturning(ledger, volumeNames(outgoing)));
  if (step === 'reverse') {
    await journal.save({
      replacement: { kind: 'member-swap', phase: 'undoing', swap: { outgoing: incoming, incoming: outgoing } },
    });
    return settleSwap(run);
  }
  await restorePolicies(context, options.namespace, [...outgoing.bindings, ...parkedBindings(incoming)]);
  await forgetSet(context, outgoing);
  await journal.save({ replacement: undefined });
  return false;
}
