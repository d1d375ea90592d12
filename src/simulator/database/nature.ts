/** What a database does by itself, which no profile tells. */
export interface Nature {
  /** How often members look at each other: who is behind catches up, and who is missed is replaced. */
  readonly lookMs: number;
  /** So long a leader is missed before one that has all follows it; infinite: nobody does. */
  readonly electAfterMs: number;
  /** So long the members wait for one that has more than they: then they go on without what only it has. */
  readonly giveUpAfterMs: number;
  /** How many acknowledged writes they give up at most. */
  readonly mayLose: number;
  /** Whether an election takes a majority though writes do not, as with Sentinels. */
  readonly electsByMajority: boolean;
  /** Where nobody votes: whether a write waits for one follower. */
  readonly synchronous: boolean;
  /** Whether a leader that is told to stop hands over by itself. */
  readonly stepsDown: boolean;
  /** So long nothing is written while the leader hands over. */
  readonly handOverMs: number;
}

/** Of the databases in seeds: whatever happens, they get over it in the end. */
export const HARDY: Nature = {
  lookMs: 2_000,
  electAfterMs: 6_000,
  giveUpAfterMs: 90_000,
  mayLose: Number.POSITIVE_INFINITY,
  electsByMajority: false,
  synchronous: false,
  stepsDown: false,
  handOverMs: 0,
};
