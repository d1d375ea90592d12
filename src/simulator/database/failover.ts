/** How a simulated database fails over by itself. A DataProfile does not describe this behavior. */
export interface FailoverBehavior {
  /** The interval between health checks. At each check, lagging members catch up, and a missing leader is replaced. */
  readonly lookMs: number;
  /** How long the leader must be missing before an up-to-date member takes over. Infinity disables failover. */
  readonly electAfterMs: number;
  /**
   * How long an election waits for a member that is down and has more data than the running members. After this time,
   * the running members continue without that data.
   */
  readonly giveUpAfterMs: number;
  /** Maximum number of acknowledged writes that a failover may lose. */
  readonly mayLose: number;
  /** Whether an election needs a majority even though writes do not, as with Redis Sentinel. */
  readonly electsByMajority: boolean;
  /** For a database without voting: whether a write waits for one follower. */
  readonly synchronous: boolean;
  /** Whether a leader switches over automatically when it is shut down. */
  readonly stepsDown: boolean;
  /** How long writes pause during a switchover. */
  readonly handOverMs: number;
}

/** The behavior of databases in seeded runs. They eventually recover from any fault. */
export const RESILIENT: FailoverBehavior = {
  lookMs: 2_000,
  electAfterMs: 6_000,
  giveUpAfterMs: 90_000,
  mayLose: Number.POSITIVE_INFINITY,
  electsByMajority: false,
  synchronous: false,
  stepsDown: false,
  handOverMs: 0,
};
