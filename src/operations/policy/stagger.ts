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
 * Returns the delay before an idle policy's first periodic query, as a fraction of the query interval (at most 1). Each
 * `index` gets a different delay.
 *
 * At startup, the controller queries all databases at once. With equal delays, that burst would recur in every interval
 * and slow down admission reviews.
 */
export const firstIdleShare = (index: number, policies: number): number =>
  1 - ((index * GOLDEN_RATIO) % 1) * Math.min(1, policies / MANY_POLICIES);
