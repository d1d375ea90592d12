/** Heartbeat and leader election timings of a simulated cluster. */
export interface SignsOfLife {
  /** Interval between renewals of a node's lease. */
  readonly heartbeatMs: number;
  /** As in `LeaderElectionOptions`: lease duration, renew deadline and retry period. */
  readonly leader: { readonly leaseMs: number; readonly renewDeadlineMs: number; readonly retryMs: number };
}

/**
 * The default timings. The timeouts match upstream's, but Leases are renewed less often than upstream's 10 s for nodes
 * and 2 s for leaders. Otherwise Lease renewals would make up most of an idle cluster's writes.
 */
export const SIGNS_OF_LIFE: SignsOfLife = {
  heartbeatMs: 18_000,
  leader: { leaseMs: 15_000, renewDeadlineMs: 10_000, retryMs: 5_000 },
};

/**
 * Slower timings, which save work when thousands of simulations are run. A node still renews its Lease twice within the
 * node monitor grace period. The leader election timings are twice those of SIGNS_OF_LIFE.
 */
export const SELDOM_SIGNS_OF_LIFE: SignsOfLife = {
  heartbeatMs: 20_000,
  leader: { leaseMs: 30_000, renewDeadlineMs: 20_000, retryMs: 10_000 },
};
