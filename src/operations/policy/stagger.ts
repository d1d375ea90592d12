/**
 * The golden ratio is used for staggering, because the fractional parts of its multiples are evenly spread between 0
 * and 1, however many multiples are taken.
 */
const GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2;
/**
 * With this many policies, the first idle queries are spread over the whole interval. With fewer policies, they are
 * spread over a proportional part of the interval.
 */
const MANY_POLICIES = 1000;

/**
 * Staggers the periodic queries that idle policies send to their databases. Returns the delay before the first such
 * query of the policy with this index, as a share of the query interval (at most 1). At startup, the controller queries
 * all members at once. Without staggering, that burst would recur in every interval and slow down admission reviews.
 */
export const firstIdleShare = (index: number, policies: number): number =>
  1 - ((index * GOLDEN_RATIO) % 1) * Math.min(1, policies / MANY_POLICIES);
