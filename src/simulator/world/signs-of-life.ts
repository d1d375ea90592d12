/** Heartbeat and leader election timings of a simulated cluster. */
export interface SignsOfLife {
  /** Interval between renewals of a node's lease. */
  readonly heartbeatMs: number;
  /** As in `LeaderElectionOptions`: lease duration, renew deadline and retry period. */
  readonly leader: { readonly leaseMs: number; readonly renewDeadlineMs: number; readonly retryMs: number };
}

/**
 * The default timings. The timeouts match upstream's. At upstream's renewal intervals (10 s for nodes, 2 s for
 * leaders), Leases would account for most of an idle cluster's writes, so they are renewed less often here.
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
