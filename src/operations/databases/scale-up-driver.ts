// What a database contributes to a scale-up. policy/scale-up/ decides which member's turn it is.
import type { Container } from '../base/observed.ts';
import { type Reason, reasons } from '../base/reason.ts';
import type { Peer, Session, Step, Task } from './driver.ts';

export interface ScaleUpTask extends Task {
  /** For `rebalance` and its undo: the pods that are to get their share of the data. */
  readonly newMembers: readonly string[];
  readonly bytesPerSecond: number;
  /** The least time between two steps. */
  readonly intervalSeconds: number;
}

export interface ScaleUpStep extends Step {
  /** Variables for the next start of a member that has no data. They are written before `state` is stored. */
  readonly settings?: Readonly<Record<string, string>>;
}

/** Like an `Action`: it is idempotent, returns within about a minute, and records a change before it makes it. */
export type ScaleUpAction = (session: Session, task: ScaleUpTask) => Promise<ScaleUpStep>;

export interface ScaleUpDriver {
  /**
   * Whether the database may rely on this member's vote or data. The pod need not exist. If the result is false, the
   * member loses its claims, so the function must reject if it cannot tell.
   */
  counts(session: Session, member: string): Promise<boolean>;
  /** Must not change a member that something else has added. */
  readonly join: ScaleUpAction;
  readonly cancelJoin?: ScaleUpAction;
  readonly rebalance?: ScaleUpAction;
  readonly cancelRebalance?: ScaleUpAction;
  /** For a server that must be told at its start which cluster to join. */
  readonly settings?: {
    /** With these, an empty member neither joins nor founds a cluster. */
    readonly idle: Readonly<Record<string, string>>;
    /** Why a container of this StatefulSet would not get the settings. Null if it would. */
    whyIgnored(container: Container, set: string): Reason | null;
  };
}

export const joining = reasons({
  NewMemberNotRunning: (p: { member: string }) => `${p.member} is not running yet`,
  NewMemberSilent: (p: { member: string; error: string }) => `${p.member} does not respond yet: ${p.error}`,
  AddingWithoutVote: (p: { member: string }) => `adding ${p.member} without a vote`,
  NewMemberCatchingUp: (p: { member: string }) => `${p.member} gets its vote once it has caught up`,
  GivingVote: (p: { member: string }) => `${p.member} has caught up, and is getting its vote`,
  WithdrawingMember: (p: { member: string }) => `removing ${p.member}, which has no vote yet, from the membership`,
});

export const peerNamed = ({ members }: Session, member: string): Peer | undefined =>
  members.find(({ name }) => name === member);

export const waitingFor = (why: Reason): Step => ({ done: false, why });
export const blockedBy = (why: Reason): Step => ({ done: false, blocked: true, why });

/** The StatefulSet of a member. */
export const setOfMember = (member: string): string => member.replace(/-\d+$/, '');
