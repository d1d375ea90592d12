// Decides what is next for the pods and claims of the standbys, and what the condition StandbysReady says.
import { compareQuantity } from '../../../base/quantity.ts';
import { parseTime } from '../../../base/time.ts';
import { conditionOf, isAvailable, isReady, isTerminating, revisionLabel } from '../../base/facts/pod-facts.ts';
import type { PersistentVolumeClaim, Pod } from '../../base/observed.ts';
import type { Reason } from '../../base/reason.ts';
import { shortened } from '../../base/text.ts';
import { stateOf } from '../../workload/pods/stuck.ts';
import type { PlacedMember } from '../database.ts';
import { standbys } from './reasons.ts';

const STEADY_SECONDS = 10;
/** A standby that has not come back after this long no longer holds up the restart of another. */
const GIVEN_UP_MS = 5 * 60_000;

export interface Standby extends Pick<PlacedMember, 'name' | 'set' | 'pod' | 'claim'> {
  /** It has settings that take effect only at its next start. */
  readonly awaitsRestart: boolean;
  /** Why it could not be given the leader's settings. Its next start may depend on them. */
  readonly settingsError?: string | undefined;
  /** The leader sees it stream. */
  readonly isFollowing: boolean;
}

const isOutdated = ({ set, pod }: Standby): boolean =>
  set.status.observedGeneration === set.metadata.generation && revisionLabel(pod!) !== set.status.updateRevision;

const isSteady = ({ pod }: Standby, now: number): boolean => pod !== null && isAvailable(pod, STEADY_SECONDS, now);

function isOnItsWay(standby: Standby, now: number): boolean {
  const { pod } = standby;
  if (pod === null) return true;
  const since = parseTime(pod.metadata.deletionTimestamp ?? pod.metadata.creationTimestamp);
  return (isTerminating(pod) || !isSteady(standby, now)) && now - since < GIVEN_UP_MS;
}

/** A standby that serves is restarted only while no other is, so that commits always have one to wait for. */
export function dueForRestart(all: readonly Standby[], isLocked: boolean, now: number): readonly Pod[] {
  const present = all.filter(({ pod }) => pod !== null && !isTerminating(pod));
  const due = present.filter((each) => (isOutdated(each) || each.awaitsRestart) && each.settingsError === undefined);
  const idle = due.filter(({ pod }) => !isReady(pod!));
  const isCalm = !isLocked && !all.some((each) => isOnItsWay(each, now));
  return (idle.length > 0 || !isCalm ? idle : due.slice(-1)).map(({ pod }) => pod!);
}

type ClaimSpec = PersistentVolumeClaim['spec'];

const sizeOf = ({ resources }: ClaimSpec): string => resources?.requests?.storage ?? '0';

export const isSameClaim = (one: ClaimSpec | undefined, other: ClaimSpec): boolean =>
  one !== undefined && one.storageClassName === other.storageClassName && sizeOf(one) === sizeOf(other);

export interface ClaimChange {
  readonly standby: Standby;
  /** The size to expand it to. Undefined if it has to be replaced. */
  readonly size: string | undefined;
  /** The leader has all of its data, no other standby is away, and a new claim would be as wanted. */
  readonly mayReplace: boolean;
}

/** A failover gives the leader a standby's volume, so each must be as large as the leader's, and of its class. */
export function claimChanges(all: readonly Standby[], wanted: ClaimSpec, now: number): readonly ClaimChange[] {
  const areAllThere = all.every((each) => each.isFollowing && isSteady(each, now) && !isTerminating(each.pod!));
  return all.flatMap((standby) => {
    const { claim, set } = standby;
    if (claim === null) return [];
    // A new claim would be no different from one that this StatefulSet has made.
    const isOlder = parseTime(claim.metadata.creationTimestamp) <= parseTime(set.metadata.creationTimestamp);
    const hasOtherClass =
      wanted.storageClassName !== undefined && wanted.storageClassName !== claim.spec.storageClassName;
    const isSmaller = compareQuantity(sizeOf(claim.spec), sizeOf(wanted)) < 0;
    const mayReplace = areAllThere && isOlder && isSameClaim(set.spec.volumeClaimTemplates?.[0]?.spec, wanted);
    return hasOtherClass || isSmaller ? { standby, size: hasOtherClass ? undefined : sizeOf(wanted), mayReplace } : [];
  });
}

type Seen = Pick<Standby, 'name' | 'pod' | 'settingsError'>;

function whyNotRunning({ name: member, pod, settingsError: error }: Seen): Reason | null {
  if (pod === null) return standbys.StandbyBlocked({ member, state: 'it has no pod' });
  if (isReady(pod)) return error === undefined ? null : standbys.StandbyLacksSettings({ member, error });
  const { state, reason } = stateOf(pod, []);
  if (conditionOf(pod, 'PodScheduled')?.reason === 'Unschedulable')
    return standbys.StandbyUnschedulable({ member, state: shortened(reason) });
  const ends = (pod.status.initContainerStatuses ?? []).map(
    (each) => each.state?.terminated ?? each.lastState?.terminated,
  );
  const failure = ends.find((end) => end !== undefined && end.exitCode !== 0);
  if (state === 'starting' && failure === undefined) return standbys.StandbyStarting({ member, state: reason });
  return standbys.StandbyBlocked({ member, state: shortened(failure?.message?.trim().split('\n').at(-1) ?? reason) });
}

/** A standby that is still starting is named first, because waiting helps only that one. */
export function whyNotReady(all: readonly Seen[], replicas: number): Reason | null {
  const causes = all.flatMap((each) => whyNotRunning(each) ?? []);
  const [cause] = [...causes.filter(({ reason }) => reason === 'StandbyStarting'), ...causes];
  if (cause !== undefined || all.length === replicas) return cause ?? null;
  return standbys.StandbysAwaitLeader({ cause: 'the leader does not serve on its present template yet' });
}
