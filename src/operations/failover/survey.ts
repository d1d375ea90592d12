// What the decisions about failover are based on, as plain data.
import type { FailoverStatus, LogMark } from '../base/failover.ts';
import type { Reason } from '../base/reason.ts';
import type { LeaderReport, ServerReport, StandbyReport } from '../databases/standby-driver.ts';

/**
 * Why a member has no report:
 * - `unreachable`: nothing answers in its container, not even a shell.
 * - `hung`: a shell answers, but the server does not.
 * - `failed`: the query ended with an error, or the container is not running.
 */
export interface Silence {
  readonly kind: 'unreachable' | 'hung' | 'failed';
  readonly error: string;
}

export interface SeenPod {
  readonly uid: string;
  readonly revision: string;
  readonly node: string | undefined;
  readonly zone: string | undefined;
  readonly address: string | undefined;
  /** `stopping` lasts only as long as the grace period. `starting` covers every other state without a container. */
  readonly state: 'running' | 'starting' | 'unschedulable' | 'stopping';
  readonly restarts: number;
  /** Its container is running, or has run. */
  readonly hasStarted: boolean;
  /** When its kubelet took it on, by the node's clock. NaN before that. */
  readonly startedAt: number;
  readonly isReady: boolean;
  /** The restart count of the last container that was Ready. Undefined if that was neither of the last two. */
  readonly lastReadyStart: number | undefined;
  readonly hasReadinessProbe: boolean;
  /** Kubernetes has noticed that its node sends no heartbeats. */
  readonly isNodeLost: boolean;
}

export interface SeenMember {
  readonly name: string;
  readonly pod: SeenPod | null;
  readonly claimUid: string | undefined;
  readonly report: ServerReport | undefined;
  readonly silence: Silence | undefined;
  /** What the objects say against this member as a leader that can be replaced, or as its successor. */
  readonly obstacle: Reason | null;
}

/** What one survey passes to the next, for as long as no unchecked container of the leader can have served unseen. */
export interface Clearance {
  /** A reading of the monotonic clock. */
  readonly at: number;
  /** Identifies the leader's container at that time. */
  readonly container: string;
  /** Whether that container was last seen to have its data, or to be silenced. */
  readonly isHarmless: boolean | undefined;
}

export interface Survey {
  readonly leader: SeenMember;
  /** While the leader's server does not answer yet, whether its volume lacks the recorded database. */
  readonly startsEmpty: boolean | undefined;
  /** A pod that is gone may have started the leader's container since the record was last renewed. */
  readonly ranInEarlierPod: boolean;
  readonly clearance: Clearance | undefined;
  /** The leader's log is seen to differ from a recorded standby's. */
  readonly hasDiverged: boolean;
  readonly standbys: readonly SeenMember[];
  /** The command of a restore or change that holds the database's lock. */
  readonly operation: string | undefined;
}

export const leaderReportIn = ({ leader: { report } }: Pick<Survey, 'leader'>): LeaderReport | undefined =>
  report?.role === 'leader' ? report : undefined;

export const markOf = ({ identity, timeline, position, digest }: LeaderReport): LogMark | undefined =>
  digest === null ? undefined : { identity, timeline, position, digest };

export const standbyReportOf = (member: SeenMember | undefined): StandbyReport | undefined =>
  member?.report?.role === 'follower' ? member.report : undefined;

/** For each standby in the record, the member of its name. That may be a different standby by now. */
export const recordedIn = ({ standbys }: Survey, record: FailoverStatus): readonly (SeenMember | undefined)[] =>
  record.standbys.map(({ member }) => standbys.find(({ name }) => name === member));

/** The reports of the recorded standbys that answer. */
export const witnessesIn = (survey: Survey, record: FailoverStatus): readonly StandbyReport[] =>
  recordedIn(survey, record).flatMap((each) => standbyReportOf(each) ?? []);

export const waitsAsRecorded = ({ waitsFor }: LeaderReport, { standbys }: FailoverStatus): boolean =>
  waitsFor.length > 0 && waitsFor.every((name) => standbys.some((each) => each.name === name));
