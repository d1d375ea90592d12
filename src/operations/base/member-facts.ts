import type { Reason } from './reason.ts';

/** The database's answer to a question about a member. */
export interface DatabaseVerdict {
  readonly value: boolean;
  /** Given for the answer that holds an operation. "It" is the member. */
  readonly why?: Reason;
  /** For `mayStop`: a restart would only interrupt service, so `rollout.allowDowntime` permits it. */
  readonly downtimeOnly?: boolean;
}

export const YES: DatabaseVerdict = { value: true };
/** True without an objection, otherwise false with it. */
export const unless = (why: Reason | null | undefined): DatabaseVerdict => (why == null ? YES : { value: false, why });

/** What a member reports about itself. Null: unknown, which never counts as healthy. */
export interface MemberFacts {
  readonly name: string;
  readonly role: 'leader' | 'follower' | null;
  /** Increases with each leader change. */
  readonly term: number | null;
  /** The end of its log. Whatever no other member has received is lost with this one. */
  readonly received: number | null;
  /** The position visible to queries. It must apply the rest before it can be promoted. */
  readonly applied: number | null;
  readonly version: string | null;
  /** The on-disk format. */
  readonly format: string | null;
  readonly voters: number | null;
  /** Its name inside the database, if that is not the pod's name. */
  readonly id?: string | null;
  /** True: it copies the log and has no vote. This and the next two are absent where the profile does not report them. */
  readonly learner?: boolean;
  /** Whether it writes its data to disk. */
  readonly persistent?: boolean | null;
  /** Where it writes its data, as a path in its container. */
  readonly directory?: string;
  /** How far it is behind its leader in the profile's unit, if positions cannot tell. */
  readonly lag?: number;
  /** The part of the data that it leads or follows, if the database has several leaders. */
  readonly shard?: string;
  /** It is part of the cluster, serves, and has caught up. It does not depend on the health of other members. */
  readonly healthy?: DatabaseVerdict;
  /** It is replaying its log or copying data, and a restart would make it start over. */
  readonly recovering?: DatabaseVerdict;
  /** The others would keep all data available and writable while it restarts, after the profile's `beforeStop`. */
  readonly mayStop?: DatabaseVerdict;
  /** Its pod can be deleted for good: it holds nothing that the others need. The profile's `drain` makes this true. */
  readonly mayLeave?: DatabaseVerdict;
  /** The profile to use instead, for an image that runs in several modes. */
  readonly profile?: string;
  /** When it was queried, in milliseconds since the epoch. */
  readonly at: number;
  /** Why the query failed. */
  readonly silent?: string;
}

export interface SetDataFacts {
  readonly set: string;
  readonly namespace: string;
  readonly profile: string;
  readonly unit: string;
  readonly votes: boolean;
  /** The members' own verdicts decide. Otherwise they are computed from roles and positions. */
  readonly verdicts?: boolean;
  /** The other StatefulSets of the same database, whose members are included. */
  readonly partners?: readonly string[];
  readonly members: readonly MemberFacts[];
}
