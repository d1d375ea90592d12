import type { PolicySpec, PolicyStatus } from '../base/data-policy.ts';
import { isAvailable, isTerminating, revisionLabel } from '../base/facts/pod-facts.ts';
import type { Member, SetFacts } from '../base/facts/set-facts.ts';
import type { MemberFacts, SetDataFacts } from '../base/member-facts.ts';
import type { Pod, StatefulSet } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import type { DataProfile } from '../databases/profile.ts';
import { whyNotHealthy } from '../members/health.ts';
import { containerFor } from '../members/select.ts';
import type { Measurement } from './analysis/judge.ts';
import { health, type Statement } from './reasons.ts';
import type { ScaleUpFacts } from './scale-up/roster.ts';

/** What the API server holds about a StatefulSet and its policy. */
export interface ObjectSnapshot {
  /** The name of the policy. Default: that of the StatefulSet. */
  readonly policy?: string;
  readonly spec: PolicySpec;
  readonly status: PolicyStatus;
  readonly facts: SetFacts;
  /**
   * The other StatefulSets of the database: those that the policy lists, and those that were discovered by their
   * labels.
   */
  readonly partners?: readonly { readonly facts: SetFacts; readonly governed: boolean }[];
  readonly profile: DataProfile | undefined;
  /** All known profiles. `queryDatabase` switches to one of these if a member reports that it needs that profile. */
  readonly profiles?: readonly DataProfile[];
  /** The value of the `perdure.dev/let-go` annotation, such as a pod's name. It overrides the safety gates once. */
  readonly override: string | undefined;
  /** The time of the newest verified backup. It is looked up only if the policy requires a backup. */
  readonly verifiedUntil?: number | undefined;
  /**
   * Maps a pod's name to the reason why deleting the pod could also delete its claims. Only pods that are about to be
   * evicted, updated or removed are checked.
   */
  readonly claimsAtRisk?: Readonly<Record<string, Reason>>;
  /** The members' nodes that are known to be cordoned. They are read only to choose the target of a switchover. */
  readonly cordoned?: readonly string[];
  /** Milliseconds since the epoch. */
  readonly now: number;
}

/** Everything that a decision depends on. */
export interface PolicySnapshot extends ObjectSnapshot {
  /** What the members report. Null if they were not queried, or none is running. */
  readonly data: SetDataFacts | null;
  /**
   * Makes the gates skip their check for side effects of a restart (`sideEffectOf`). Set by commands such as `perdure
   * resize`, which have already made that check while planning.
   */
  readonly acceptsSideEffects?: boolean;
  /** What `whyRestartUnsafe` or `beginRestart` found for the member that is next to be updated. */
  readonly nextStart?: Reason;
  readonly scaleUp?: ScaleUpFacts;
  /** One for each metric of the analysis, if they were due. */
  readonly measurements?: readonly Measurement[];
  /** The leader changes that were detected in `data`. They have already been added to `status.timeline`. */
  readonly changes?: readonly Statement[];
}

/** Drops the partners that were discovered by their labels but, according to `data`, belong to another database. */
export const withPartnersOf = (data: SetDataFacts, snapshot: ObjectSnapshot): ObjectSnapshot => ({
  ...snapshot,
  partners: (snapshot.partners ?? []).filter(({ facts, governed }) => governed || data.partners?.includes(facts.name)),
});

export const reportOf = (name: string, { data }: Pick<PolicySnapshot, 'data'>): MemberFacts | undefined =>
  data?.members.find((member) => member.name === name);

/** Whether the StatefulSet controller has observed the latest spec, so that the revisions in the status are current. */
export const isObserved = ({ set, updateRevision }: SetFacts): boolean =>
  updateRevision !== '' && (set.status?.observedGeneration ?? 0) >= (set.metadata.generation ?? 0);

/** Whether a pod created at this index now could get the newest template. */
export const getsNewTemplate = (index: number, facts: SetFacts): boolean =>
  !isObserved(facts) || index >= facts.partition || facts.currentRevision === facts.updateRevision;

/** Whether this member's pod would be replaced by one with a newer template. */
export function getsOtherRevision(pod: Pod, facts: SetFacts): boolean {
  const index = facts.members.findIndex((member) => member.pod === pod);
  return (
    index >= 0 && getsNewTemplate(index, facts) && (!isObserved(facts) || revisionLabel(pod) !== facts.updateRevision)
  );
}

/** Why a member is not serving, as far as Kubernetes knows. */
export function whyUnavailable({ name: member, pod }: Member, { facts, now }: ObjectSnapshot): Reason | null {
  if (pod === null) return health.PodMissing({ member });
  if (isTerminating(pod)) return health.MemberTerminating({ member });
  return isAvailable(pod, facts.minReadySeconds, now) ? null : health.MemberNotReady({ member });
}

/** Returns null if a member's pod is available and its report passes `whyNotHealthy`. */
export function whyUnhealthy(of: Member, snapshot: PolicySnapshot): Reason | null {
  const { name: member } = of;
  const { data, spec } = snapshot;
  const unavailable = whyUnavailable(of, snapshot);
  if (unavailable !== null) return unavailable;
  const report = reportOf(member, snapshot);
  if (data === null || report === undefined) return health.MemberNotQueried({ member });
  return whyNotHealthy(report, data, spec.maxLag);
}

export const leadersOf = ({ data }: PolicySnapshot): readonly string[] =>
  (data?.members ?? []).filter(({ role }) => role === 'leader').map(({ name }) => name);

/** The database image in the template of a StatefulSet. */
export const dataImage = (set: StatefulSet, { facts, profile }: ObjectSnapshot): string =>
  containerFor(facts.set, profile, set.spec.template.spec?.containers ?? [])?.image ?? '';

/** The database image that a member runs. */
export const imageOf = ({ pod }: Member, { facts, profile }: ObjectSnapshot): string | undefined =>
  pod === null ? undefined : containerFor(facts.set, profile, pod.spec.containers)?.image;
