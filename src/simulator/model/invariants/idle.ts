import { isFinished, isHealthy, isHeldBack, isOld, isUnavailable, isUpdatable, type View } from '../view.ts';
import { followsTable, isStale } from './claims.ts';
import type { Invariant } from './invariant.ts';

/** Whether the set matches its spec. Old pods may remain below the partition or with OnDelete. */
export function isSettled(view: View): boolean {
  const { setting, members, condemned, world } = view;
  if (condemned.length > 0 || setting.deleting) return condemned.length === 0 && members.length === 0;
  return members.every(({ pod, claim, ordinal }) => {
    if (!isHealthy(setting, pod) || pod.drifted || world.slots[ordinal]?.pod?.owner !== 'set') return false;
    if (setting.claims && claim !== null && !isStale(claim) && !followsTable(setting, ordinal, claim)) return false;
    return setting.strategy === 'OnDelete' || !isOld(pod) || !isUpdatable(setting, ordinal);
  });
}

/** L6: a settled set causes no writes. */
export const settledIsIdle: Invariant = {
  id: 'L6',
  name: 'settled-is-idle',
  check(view) {
    if (!isSettled(view)) return null;
    const writes = view.pass.steps.length + view.pass.adopted.length;
    return writes === 0 ? true : `writes ${writes} times though all is as it should be`;
  },
};

/** The valid reasons for an unsettled set to do nothing, by name. */
const REASONS: Readonly<Record<string, (view: View) => boolean>> = {
  'the set is being deleted': ({ setting }) => setting.deleting,
  'a member of an ordered set is not healthy yet': ({ ordered, members, setting }) =>
    ordered && members.some(({ pod }) => pod !== null && !isHealthy(setting, pod)),
  'a member waits for the claim of its predecessor to go': ({ members, setting }) =>
    members.some((member) => isHeldBack(setting, member)),
  'a condemned member is terminating': ({ condemned }) => condemned.some(({ pod }) => pod!.terminating),
  'two condemned members of an ordered set are unhealthy': ({ ordered, condemned, setting }) =>
    ordered && condemned.filter(({ pod }) => !isHealthy(setting, pod)).length > 1,
  // An ordered set deletes an unhealthy condemned (out-of-range) pod only if it is the lowest unavailable pod. Health
  // depends on the pod's phase, but availability does not. A pod that is Ready but not Running is therefore unhealthy
  // yet available, and is not deleted.
  'a condemned member is Ready without running': ({ ordered, condemned, setting }) =>
    ordered && condemned.some(({ pod }) => !isHealthy(setting, pod) && !isUnavailable(setting, pod)),
  'a member is unavailable, and the update waits for it': ({ members, setting }) =>
    members.some(({ pod }) => isUnavailable(setting, pod)),
  'a member is on its way out': ({ members }) => members.some(({ pod }) => pod?.terminating === true),
  'a member of a parallel set is not running, and no update concerns it': ({ ordered, members, setting }) =>
    !ordered && members.some(({ pod }) => pod !== null && !isFinished(pod) && !isHealthy(setting, pod)),
};

/** L1: a pass takes some action unless the set is settled or has one of the listed reasons to wait. */
export const noSilentWait: Invariant = {
  id: 'L1',
  name: 'no-silent-wait',
  check(view) {
    const { steps, adopted, released } = view.pass;
    if (steps.length + adopted.length + released.length > 0 || isSettled(view)) return null;
    return Object.values(REASONS).some((holds) => holds(view)) ? true : 'nothing is done, and nothing says why';
  },
};

/** Stuck states that need manual intervention, as they do upstream, by name. */
const TRAPS: Readonly<Record<string, (view: View) => boolean>> = {
  'an ordered set has two condemned members that failed': ({ ordered, condemned }) =>
    ordered && condemned.filter(({ pod }) => isFinished(pod!)).length > 1,
};

/** The name of the stuck state that an idle set is in, or null. */
export function trapOf(view: View): string | null {
  return Object.keys(TRAPS).find((name) => TRAPS[name]!(view)) ?? null;
}
