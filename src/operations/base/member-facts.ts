import type { Fact } from './fact.ts';
import type { Reason } from './reason.ts';

/** The database's answer to a question about a member. */
export interface DatabaseVerdict {
  readonly value: boolean;
  /** The reason, if the verdict blocks an operation. In its message, "it" refers to the member. */
  readonly why?: Reason;
  /** For `mayStop`: a restart would only interrupt service, so `rollout.allowDowntime` permits it. */
  readonly downtimeOnly?: boolean;
}

export const YES: DatabaseVerdict = { value: true };
/** A verdict that is true if `why` is absent, and otherwise false with that reason. */
export const unless = (why: Reason | null | undefined): DatabaseVerdict => (why == null ? YES : { value: false, why });

/** Which data a member holds. Positions are comparable only within one identity. */
export interface Identity {
  readonly id: string;
  /**
   * What the ID names. `data`, the default: a data set, on all members and for life. `stream`: a replication stream, which the members
   * share until their leader restarts (Redis). `server`: one member's data directory, so members differ (MySQL).
   */
  readonly of?: 'data' | 'stream' | 'server';
  /** A position that decreases only if writes are lost. */
  readonly position?: number;
  /** The stream that this one continues, and the position at which it forked. */
  readonly parent?: { readonly id: string; readonly until: number };
  /** How many items without an expiry it holds. This shows a loss where the ID does not survive a restart. */
  readonly items?: number;
  /** True only if it is known to hold no data at all. */
  readonly empty?: boolean;
}

/** A follower's replication connection. */
export interface Link {
  /** The host that it replicates from, as the database names it. */
  readonly source?: string;
  /** The member that `source` refers to. Null if it is not a member; absent if the profile cannot tell. */
  readonly upstream?: string | null;
  readonly receiving: boolean;
  readonly applying: boolean;
  /** It is configured to apply with a delay. */
  readonly delayed?: boolean;
  /** The database's explanation, if it does not receive or apply. */
  readonly detail?: string;
}

/** Whether a member accepts writes now. It is read without writing. */
export interface Writes {
  /** Why the member refuses writes. Null if it accepts them. */
  readonly refusal: Reason | null;
  /** The refusal concerns a part of the data that may be read-only on purpose. */
  readonly partial?: boolean;
}

/** The replicas that a leader's commits wait for. */
export interface Commit {
  readonly needed: number;
  /** The replicas that can acknowledge a commit now: pod names, or free text for those outside the StatefulSets. */
  readonly by: readonly string[];
  /** The setting that requires them. */
  readonly setting: string;
  /** With too few, the leader soon continues asynchronously instead of blocking. */
  readonly fallsBack?: boolean;
}

/** What exists only on one member, such as queues or partitions. */
export interface SoleCopies {
  readonly count: number;
  readonly examples: readonly string[];
  /** The data comes from writes that bypassed the leader, not from a deliberately unreplicated layout. */
  readonly errant?: boolean;
  /** A restart discards them. */
  readonly volatile?: boolean;
}

export const soleCopiesOf = (names: readonly string[]): SoleCopies => ({
  count: names.length,
  examples: names.slice(0, 3),
});

/** The facts that prove a disruption safe. */
export interface SafetyValues {
  readonly identity: Identity;
  readonly link: Link;
  readonly writes: Writes;
  readonly commit: Commit;
  readonly soleCopies: SoleCopies;
}

export type SafetyFact = keyof SafetyValues;
export const SAFETY_FACTS: readonly SafetyFact[] = ['identity', 'link', 'writes', 'commit', 'soleCopies'];

/** A fact is absent only if the profile never reports it, or it does not apply to the member's role. */
type SafetyFacts = { readonly [Name in SafetyFact]?: Fact<SafetyValues[Name]> };

/** The data that a DataPolicy last saw on a leader. */
export interface KnownData {
  readonly shard?: string;
  /** The UID of the StatefulSet. A recreated set, such as a restored one, starts without a history. */
  readonly setUid: string;
  readonly member: string;
  readonly identity: string;
  readonly term?: number;
  readonly position?: number;
  readonly items?: number;
  readonly observedAt: string;
  /** Members from before a loss that was accepted. MariaDB reuses GTIDs, so they can replicate again and still have the lost data. */
  readonly survivors?: readonly string[];
  /** Set while the leader does not have this data. `leader` is its name, term and identity. `run` is dropped once it has written past the position. */
  readonly lost?: Reason & { readonly leader: string; readonly run?: string };
}

/** What a member reports about itself. Null: unknown, which never counts as healthy. */
export interface MemberFacts extends SafetyFacts {
  readonly name: string;
  readonly role: 'leader' | 'follower' | null;
  /** Increases with each leader change. */
  readonly term: number | null;
  /** The end of the member's log. Anything that no other member has received would be lost with this member. */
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
  /** For Redis: it keeps an append-only file. */
  readonly appends?: boolean;
  /** For Redis, in bytes. A limit of 0 means no limit. `configured` is the limit in its configuration file, as written there. */
  readonly memory?: { readonly used: number; readonly limit: number; readonly configured?: string };
  /** Where it writes its data, as a path in its container. */
  readonly directory?: string;
  /** How far it is behind its leader in the profile's unit, if positions cannot tell. */
  readonly lag?: number;
  /** How far the member's log is ahead of its leader's, even though the leader was queried later. */
  readonly ahead?: number;
  /** What the assessment should mention, although no gate depends on it. */
  readonly notices?: readonly { readonly severity: 'warning' | 'risk'; readonly why: Reason }[];
  /** What makes it keep old log files: PostgreSQL's replication slots. */
  readonly retained?: readonly { readonly name: string; readonly bytes: number; readonly active: boolean }[];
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
  /** The database would accept it as the candidate of a switchover. */
  readonly mayLead?: DatabaseVerdict;
  /** A step of its drain was cut short. The next step only repairs that, and runs even while other members are unhealthy. */
  readonly interrupted?: boolean;
  /** The profile to use instead, for an image that runs in several modes. */
  readonly profile?: string;
  /** Changes whenever its pod or one of its containers restarts. */
  readonly run?: string;
  /** When it was queried, in milliseconds since the epoch. */
  readonly at: number;
  /** Why the query failed. */
  readonly silent?: string;
  /** Its own port or socket refused the connection, or its supervisor reports it stopped. */
  readonly listening?: false;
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
  /** The members that should exist, but have no running pod. */
  readonly absent?: readonly string[];
  /** The safety facts that this kind of database has, but the profile does not report. */
  readonly notChecked?: readonly SafetyFact[];
  /** The DataPolicy's record of the data, compared with these reports. */
  readonly history?: readonly KnownData[];
}
