// Expands claims in place.

import { compareQuantity, quantityValue } from '../../../base/quantity.ts';
import { PERSISTENT_VOLUME_CLAIMS } from '../../../client/resources.ts';
import { OperationError } from '../../base/context.ts';
import type { PersistentVolumeClaim } from '../../base/observed.ts';
import { detail, listed } from '../../base/text.ts';
import { noted } from '../../base/warning.ts';
import { requestOf } from '../../custody/swap/bindings.ts';
import { latestEvent } from '../../workload/latest-event.ts';
import { nameOf } from '../../workload/objects.ts';
import { permissions } from '../../workload/permissions.ts';
import { podsIn, usersOf } from '../../workload/pods/claims.ts';
import { volumesOf } from '../../workload/volumes.ts';
import { NO_WORK, type Run, refuse, type Work } from '../change.ts';
import { restartOrder } from '../gate/judge.ts';
import { restart } from '../gate/restart.ts';
import type { View } from '../gate/view.ts';
import { waitUntil } from '../wait.ts';
import { checkQuota } from './quota.ts';
import { claimInService } from './swap.ts';

/**
 * How long to wait for a mounted file system to grow before restarting the member instead. The wait allows for the
 * kubelet, which expands the file system only when it syncs the pod, every 60 to 90 s.
 */
const ONLINE_MS = 3 * 60_000;
/** A CSI driver's answer if it expands only unused volumes. The resizer then waits until no pod uses the claim. */
const OFFLINE_ONLY = /code = FailedPrecondition\b/;

export const capacityOf = (claim: PersistentVolumeClaim): string => claim.status?.capacity?.storage ?? requestOf(claim);

/** How far a claim's expansion has got. `node` means that the volume has grown, but its file system has not. */
function growthOf(
  claim: PersistentVolumeClaim,
  size: string,
): { state: 'done' | 'controller' | 'node' | 'infeasible'; error?: string | undefined } {
  const { conditions = [], allocatedResourceStatuses, allocatedResources } = claim.status ?? {};
  const condition = (pattern: RegExp): { message?: string } | undefined =>
    conditions?.find(({ type }) => pattern.test(type));
  if (compareQuantity(capacityOf(claim), size) >= 0) return { state: 'done' };
  const error = condition(/ResizeError$/)?.message;
  // An Infeasible status may be left over from an earlier request for a larger size. It applies to this request only if
  // the size that failed is no larger than `size`.
  if (
    /^Controller.*Infeasible$/.test(allocatedResourceStatuses?.storage ?? '') &&
    compareQuantity(allocatedResources?.storage ?? size, size) <= 0
  )
    return { state: 'infeasible', error };
  return { state: condition(/^(FileSystemResizePending|NodeResizeError)$/) ? 'node' : 'controller', error };
}

/** A node that can grow a file system only at its next mount says so in an event, and leaves the claim's status as it is. */
function nodeFailureOf(
  { context, options: { namespace } }: Run,
  claim: PersistentVolumeClaim,
): Promise<string | undefined> {
  const pending = claim.status.conditions?.find(({ type }) => type === 'FileSystemResizePending');
  const subject = { namespace, kind: 'PersistentVolumeClaim', name: nameOf(claim) };
  return latestEvent(context, {
    ...subject,
    reason: 'VolumeResizeFailed',
    since: pending?.lastTransitionTime ?? undefined,
  });
}

async function untilGrown(
  run: Run,
  name: string,
  size: string,
  member: string | undefined,
  requestedAt: number,
): Promise<void> {
  const { context, options } = run;
  let [pendingSince, hasRestarted] = [requestedAt, false];
  await waitUntil(run, `claim ${name} has ${size}`, async () => {
    const claim = await claimInService(run, name);
    const { state, error } = growthOf(claim, size);
    if (state === 'done') return null;
    if (state === 'infeasible')
      throw new OperationError(
        `claim ${name} cannot grow to ${size}${detail(error)}. Run the command with a smaller size`,
      );
    if (state === 'controller') {
      const advice = `copy the data to larger volumes with perdure resize --move, or scale sts/${options.name} to zero until they have grown`;
      if (OFFLINE_ONLY.test(error ?? '') && usersOf(name, await podsIn(context, options.namespace)).length > 0)
        throw new OperationError(
          `the storage driver does not expand claim ${name} while it is in use${detail(error)}. Either ${advice}`,
        );
      pendingSince = context.clock.monotonic();
      // Older resizers record no error in the claim.
      const isSilent = error === undefined && pendingSince - requestedAt > ONLINE_MS;
      const hint = isSilent ? `. If it expands only unused volumes, ${advice}` : '';
      return `the storage driver has not expanded ${name} yet${detail(error)}${hint}`;
    }
    if (usersOf(name, await podsIn(context, options.namespace)).length === 0) {
      context.note(`no pod uses claim ${name}, so its file system grows when it is next mounted`);
      return null;
    }
    const failure = error ?? (await nodeFailureOf(run, claim));
    if (
      member !== undefined &&
      !hasRestarted &&
      (failure !== undefined || context.clock.monotonic() - pendingSince > ONLINE_MS)
    ) {
      context.note(`the file system of ${name} does not grow while it is mounted, so ${member} has to restart`);
      await restart(run, member, { cure: {} });
      hasRestarted = true;
    }
    return `the node has not expanded the file system of ${name} yet${detail(failure)}`;
  });
}

export async function planGrowth(
  run: Run,
  { snapshot }: View,
  claims: readonly PersistentVolumeClaim[],
  size: string,
): Promise<Work> {
  if (claims.length === 0) return NO_WORK;
  const target = { ...PERSISTENT_VOLUME_CLAIMS, namespace: run.options.namespace };
  const changing = claims.filter((claim) => compareQuantity(requestOf(claim), size) !== 0);
  const request = async (dryRun: boolean): Promise<void> => {
    for (const claim of changing)
      await run.context.client.patch(
        target,
        nameOf(claim),
        'merge',
        { spec: { resources: { requests: { storage: size } } } },
        '',
        { dryRun },
      );
  };
  await checkQuota(
    run,
    changing.map((claim) => ({
      storageClass: claim.spec.storageClassName,
      bytes: quantityValue(size) - quantityValue(requestOf(claim)),
      claims: 0,
    })),
  );
  await request(true).catch((error: Error) => refuse(error.message));
  const members = restartOrder(snapshot.facts.members, snapshot).map(({ name }) => name);
  // A claim that several members share has no turn, because restarting one of them would not unmount it.
  const turnOf = (claim: string): number => {
    const users = members.filter((member) =>
      volumesOf(snapshot.facts.set, member).some(
        ({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === claim,
      ),
    );
    return users.length === 1 ? members.indexOf(users[0]!) : -1;
  };
  const grow = async (within: Run): Promise<void> => {
    await request(false);
    const requestedAt = within.context.clock.monotonic();
    for (const name of claims.map(nameOf).sort((a, b) => turnOf(a) - turnOf(b)))
      await untilGrown(within, name, size, members[turnOf(name)], requestedAt);
  };
  return {
    steps: [{ name: 'expand', description: `expand ${listed(claims.map(nameOf))} to ${size}`, run: grow }],
    risks: noted('fallback', [
      'if a file system cannot grow while it is mounted, the members restart one at a time. A restart with side effects needs --accept side-effects',
    ]),
    needs: permissions(target, 'patch'),
  };
}
