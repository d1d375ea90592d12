/**
 * Used to spread the policies' database queries over time. The fractional parts of the golden ratio's multiples are
 * evenly spread between 0 and 1, however many multiples are taken.
 */
const GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2;
/**
 * With this many policies or more, the queries are spread over the whole query interval. With a tenth as many, they are
 * spread over a tenth of the interval.
 */
const MANY_POLICIES = 1000;

/**
 * Staggers the periodic database queries of idle policies. At startup, the controller queries all databases at once.
 * Without staggering, that burst would recur in every interval and slow down admission reviews. Returns the delay
 * before the first periodic query of policy number `index`, as a fraction of the interval (at most 1).
 */
export const firstIdleShare = (index: number, policies: number): number =>
  1 - ((index * GOLDEN_RATIO) % 1) * Math.min(1, policies / MANY_POLICIES);
