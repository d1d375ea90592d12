import type { Fact } from './fact.ts';
import type { Reason } from './reason.ts';

/** The database's answer to a question about a member. */
export interface DatabaseVerdict {
  readonly value: boolean;
  /** The reason, if the verdict blocks an operation. In its message, "it" refers to the member. */
  readonly why?: Reason;
  /**
   * Used only in a `mayStop` verdict. True if the only harm of a restart is an interruption of service, which the user
   * can accept with the DataPolicy's `rollout.allowDowntime`.
   */
  readonly downtimeOnly?: boolean;
}

export const YES: DatabaseVerdict = { value: true };
/** A verdict that is true if `why` is absent, and otherwise false with that reason. */
export const unless = (why: Reason | null | undefined): DatabaseVerdict => (why == null ? YES : { value: false, why });

/** Identifies the data that a member holds. Two log positions can be compared only if their identities match. */
export interface Identity {
  readonly id: string;
  /**
   * What the ID names:
   * - `data` (the default): a data set. The ID is the same on all members and never changes.
   * - `stream`: a replication stream. The members share the ID until their leader restarts (Redis).
   * - `server`: one member's data directory. Each member has a different ID (MySQL).
   */
  readonly of?: 'data' | 'stream' | 'server';
  /** A position that decreases only if writes are lost. */
  readonly position?: number;
  /** Set if the ID is only a setting (MariaDB's `server_id`): the position that the data reached under other IDs. */
  readonly inherited?: number;
  /** The stream that this stream continues, and the position at which it forked. */
  readonly parent?: { readonly id: string; readonly until: number };
  /**
   * How many items without an expiry the member holds. This reveals data loss in databases where the ID does not
   * survive a restart.
   */
  readonly items?: number;
  /** True only if the member is known to hold no data at all. */
  readonly empty?: boolean;
}

/** A follower's replication connection. */
export interface Link {
  /** The host that the follower replicates from, as the database names it. */
  readonly source?: string;
  /** The member that `source` refers to. Null if the source is not a member; absent if the profile cannot tell. */
  readonly upstream?: string | null;
  readonly receiving: boolean;
  readonly applying: boolean;
  /** Someone has stopped the follower's replication, and a restart would resume it. */
  readonly paused?: boolean;
  /** The follower is configured to apply changes with a delay. */
  readonly delayed?: boolean;
  /** The database's explanation, if the follower is not receiving or applying changes. */
  readonly detail?: string;
}

/** Whether a member accepts writes now. This is determined without making a test write. */
export interface Writes {
  /** Why the member refuses writes. Null if it accepts them. */
  readonly refusal: Reason | null;
  /** True if the member refuses writes to only a part of its data. That part may be read-only on purpose. */
  readonly partial?: boolean;
}

/** The replicas that a leader's commits wait for. */
export interface Commit {
  readonly needed: number;
  /** The replicas that can acknowledge a commit now: pod names, or free text for those outside the StatefulSets. */
  readonly by: readonly string[];
  /** The replicas that cannot acknowledge, because their replay is paused or delayed. */
  readonly stalled?: readonly string[];
  /** The database setting that makes commits wait for replicas. */
  readonly setting: string;
  /**
   * True if a leader with too few replicas soon switches to asynchronous replication instead of blocking its commits.
   */
  readonly fallsBack?: boolean;
}

/** Data that exists only on one member, such as queues or partitions. */
export interface SoleCopies {
  readonly count: number;
  readonly examples: readonly string[];
  /** True if the data comes from writes that bypassed the leader, as opposed to data that is unreplicated by design. */
  readonly errant?: boolean;
  /** A restart discards this data. */
  readonly volatile?: boolean;
  /** Why there may be some, although none was counted. This keeps a member from being removed, but not from restarting. */
  readonly doubt?: string;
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

/**
 * The safety facts of one member. A fact that could not be read is present, but unknown. A fact is absent only if the
 * profile never reports it, or if it does not apply to the member's role.
 */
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
  /**
   * The followers that may still hold the data that the leader lost. Set when the user accepts the loss.
   *
   * They are recorded by name, because they can appear to be in sync. For example, a MariaDB leader reuses the lost
   * GTIDs for new writes. Replication can then resume even though the data differs.
   */
  readonly survivors?: readonly string[];
  /** A follower has been seen, so several leaders are a split brain. */
  readonly replicated?: true;
  /**
   * Set while the current leader lacks the data that this record describes.
   * - `leader` combines the leader's name, term and identity.
   * - `run` is the leader's `MemberFacts.run`. It reveals a restart, which may bring the data back.
   *
   * If the leader reaches `position` again without a restart, new writes are merely hiding the loss. `recordAfter` in
   * members/history.ts then removes `run`, so that a later restart is not mistaken for a recovery.
   */
  readonly lost?: Reason & { readonly leader: string; readonly run?: string };
}

/** The certificate that a server presents, compared with those in its pod's Secrets. */
export interface CertificateFacts {
  readonly serial: string;
  /** Present if a Secret has another one in its place. `hasKey` is null if the private key could not be checked. */
  readonly renewed?: { readonly serial: string; readonly isValid: boolean; readonly hasKey: boolean | null };
  /** The Secret was read from the API server, so the kubelet may not have updated its files yet. */
  readonly mayLag?: boolean;
}

export interface Notice {
  readonly severity: 'blocking' | 'warning' | 'risk';
  readonly why: Reason;
}

/** What a member reports about itself. A null field means that the value is unknown, which never counts as healthy. */
export interface MemberFacts extends SafetyFacts {
  readonly name: string;
  readonly role: 'leader' | 'follower' | null;
  /** Increases with each leader change. */
  readonly term: number | null;
  /** The end of the member's log. Anything that no other member has received would be lost with this member. */
  readonly received: number | null;
  /** The position visible to queries. The member must apply the rest of its log before it can be promoted. */
  readonly applied: number | null;
  readonly version: string | null;
  /** The on-disk format. */
  readonly format: string | null;
  readonly voters: number | null;
  /** The member's name inside the database, if that is not the pod's name. */
  readonly id?: string | null;
  /** True if the member copies the log but has no vote. Absent if the profile does not report it. */
  readonly learner?: boolean;
  /** True if a failover manager outside the pod watches the member, and may replace it as the leader. */
  readonly managed?: boolean;
  /** Whether the member writes its data to disk. Absent if the profile does not report it. */
  readonly persistent?: boolean | null;
  /** True if the member's last attempt to write its data to disk has failed, as it does on a full volume. */
  readonly cannotSave?: boolean;
  /** True if the member may not save its data as it stops, but its next start loads what is saved beforehand. */
  readonly loadsSave?: boolean;
  /** For Redis: whether the member keeps an append-only file. Absent if the profile does not report it. */
  readonly appends?: boolean;
  /**
   * For Redis: the memory use and limit in bytes, where a limit of 0 means no limit. `configured` is the limit as it is
   * written in the member's configuration file.
   */
  readonly memory?: { readonly used: number; readonly limit: number; readonly configured?: string };
  /**
   * Why a restart with the member's present settings would discard data or fail. It is not an objection to every
   * restart, because a new pod template may be the cure.
   */
  readonly restartHarm?: Reason;
  /** Where the member writes its data, as a path in its container. */
  readonly directory?: string;
  /**
   * The member's lag behind its leader, in the profile's unit. It is used if the lag cannot be computed from log
   * positions.
   */
  readonly lag?: number;
  /**
   * How far the member's log is ahead of its leader's. The leader was queried after the member, so the difference
   * cannot come from writes between the two queries.
   */
  readonly ahead?: number;
  /** Problems that the health assessment should mention, although no gate depends on them. */
  readonly notices?: readonly Notice[];
  /** Whether each topic behind the notices, such as `connections`, could be read. An unread one is not a problem. */
  readonly checked?: Readonly<Record<string, boolean>>;
  readonly certificate?: CertificateFacts;
  /** The objects that make the member keep old log files, such as PostgreSQL's replication slots. */
  readonly retained?: readonly { readonly name: string; readonly bytes: number; readonly active: boolean }[];
  /** The server shows no sign that it has ever had a leader or a follower. */
  readonly standalone?: true;
  /** The part of the data that the member leads or follows, if the database has several leaders. */
  readonly shard?: string;
  /**
   * The member is part of the cluster, serves, and has caught up. This verdict does not depend on the health of other
   * members.
   */
  readonly healthy?: DatabaseVerdict;
  /** The member is replaying its log or copying data, and a restart would make it start over. */
  readonly recovering?: DatabaseVerdict;
  /**
   * The other members would keep all data available and writable while this member restarts. This assumes that the
   * profile's `beforeStop` runs first.
   */
  readonly mayStop?: DatabaseVerdict;
  /**
   * The member's pod can be deleted for good, because the member holds nothing that the others need. The profile's
   * `drain` makes this true.
   */
  readonly mayLeave?: DatabaseVerdict;
  /** The database would accept the member as the candidate of a switchover. */
  readonly mayLead?: DatabaseVerdict;
  /**
   * True if a `drain` or `rebalance` stopped halfway through moving data. That action may then run again even while
   * members are unhealthy, because its next step only repairs that move.
   */
  readonly interrupted?: boolean;
  /**
   * The name of a profile that fits this member better than the current profile. This is for images that can run in
   * several modes.
   */
  readonly profile?: string;
  /** An ID that changes whenever the member's pod or one of its containers restarts. */
  readonly run?: string;
  /** When the member was queried, in milliseconds since the epoch. */
  readonly at: number;
  /** Why the query failed. */
  readonly silent?: string;
  /** Set if the server is known to be down: it refused a direct connection, or its supervisor reports it as stopped. */
  readonly listening?: false;
}

export interface SetDataFacts {
  readonly set: string;
  readonly namespace: string;
  readonly profile: string;
  readonly unit: string;
  readonly votes: boolean;
  /**
   * If true, the database itself reports whether members are healthy and may stop. Otherwise Perdure computes that from
   * roles and log positions.
   */
  readonly verdicts?: boolean;
  /** The members do not replicate each other. Each leads a shard that is named after it. */
  readonly independent?: true;
  /** The user has declared that they are meant to be separate databases. */
  readonly declaredIndependent?: true;
  /** The other StatefulSets of the same database, whose members are included. */
  readonly partners?: readonly string[];
  readonly members: readonly MemberFacts[];
  /** The members that should exist, but have no running pod. */
  readonly absent?: readonly string[];
  /** The safety facts that this kind of database has, but the profile does not report. */
  readonly notChecked?: readonly SafetyFact[];
  /** The DataPolicy's record of the leaders' data, updated from these reports. It also shows any data loss. */
  readonly history?: readonly KnownData[];
}
