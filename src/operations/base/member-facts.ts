/** What a member said of itself. Null: unknown, which never counts as healthy. */
export interface MemberFacts {
  readonly name: string;
  readonly role: 'leader' | 'follower' | null;
  /** Grows with each change of the leader. */
  readonly term: number | null;
  /** How far its log goes: what is lost with it is what no other has. */
  readonly received: number | null;
  /** How far queries see: the rest has to be applied before it can take over. */
  readonly applied: number | null;
  readonly version: string | null;
  /** Of the data on disk. */
  readonly format: string | null;
  readonly voters: number | null;
  /** How the database calls it, where that is not the name of its pod. */
  readonly id?: string | null;
  /** True: it copies the log and has no vote. This and the next two are absent where the profile does not report them. */
  readonly learner?: boolean;
  /** Whether it writes its data to disk. */
  readonly persistent?: boolean | null;
  /** Where it writes its data, as a path in its container. */
  readonly directory?: string;
  /** When it was asked, milliseconds. */
  readonly at: number;
  /** Why it did not answer. */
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
