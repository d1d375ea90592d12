// What a DataPolicy records about failover. src/operations/failover/README.md has the protocol.
import { parseTime } from '../../base/time.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { PolicyStatus, StatusCondition } from './data-policy.ts';

export const CAN_FAIL_OVER = 'CanFailOver';

/**
 * Marks the leader's StatefulSet while its members may have Perdure's settings. It outlasts the DataPolicy, so that the
 * operator can take the settings back. Its value is the policy's `sets` and `connection`, as JSON.
 */
export const FAILOVER_ANNOTATION = 'perdure.dev/failover';

/** A standby that may acknowledge commits. Under another name or on another claim, it is a different standby. */
export interface SynchronousStandby {
  readonly member: string;
  readonly name: string;
  readonly claimUid: string;
}

/** The end of a leader's durable log at some time. Only a rollback changes the log before it. */
export interface LogMark {
  readonly identity: string;
  readonly timeline: number;
  readonly position: number;
  /** Of the last bytes before the position. */
  readonly digest: string;
}

export interface FailoverStatus {
  readonly leader: string;
  /** Increases before each step on the leader, and before each promotion. */
  readonly term: number;
  /** The term since which the leader has had its present data. Names from before it are never used again. */
  readonly firstTerm: number;
  /** Every acknowledged commit is on one of `standbys`, and no other server can acknowledge one. */
  readonly armed: boolean;
  readonly standbys: readonly SynchronousStandby[];
  readonly identity: string;
  readonly timeline: number;
  readonly port: number;
  readonly directory: string;
  /** The revision of the last leader pod that served. */
  readonly revision: string;
  /** The leader's pod, and the restart count of its container, when the operator last checked its data and its wait. */
  readonly podUid: string;
  readonly restarts: number;
  /** The address of the leader before the last promotion. Its DNS name may still resolve to it. */
  readonly formerAddress?: string | undefined;
  readonly observedAt: string;
  /** It is renewed with `observedAt`. */
  readonly mark?: LogMark | undefined;
}

/** The operator renews `observedAt` every minute. */
const CONDITION_EXPIRY_MS = 3 * 60_000;

/** The condition `CanFailOver`, which is unknown once it has expired. Undefined if failover is off. */
export function failoverCondition(
  { conditions = [], failover }: PolicyStatus,
  now: number,
): Pick<StatusCondition, 'status' | 'reason' | 'message'> | undefined {
  const condition = conditions.find(({ type }) => type === CAN_FAIL_OVER);
  const isFresh = now - parseTime(failover?.observedAt) < CONDITION_EXPIRY_MS;
  if (condition?.status !== 'True' || isFresh) return condition;
  return { status: 'Unknown', reason: 'Expired', message: `no operator has checked it since ${failover?.observedAt}` };
}

export const isMarkedForFailover = ({ metadata }: Pick<KubeObject, 'metadata'>): boolean =>
  metadata.annotations?.[FAILOVER_ANNOTATION] !== undefined;
