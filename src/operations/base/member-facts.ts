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
  readonly members: readonly MemberFacts[];
}
