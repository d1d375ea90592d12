/** Multiples of the golden ratio, modulo 1, are evenly spread however many there are. */
const GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2;
/** This many policies are spread over the whole interval, and fewer over a proportional part of it. */
const MANY_POLICIES = 1000;

/**
 * The share of the idle interval that the policy with this index waits for its first idle query; never more than 1. At
 * startup, the controller queries all members at once. Without staggering, that burst would recur in every interval and
 * slow down admission reviews.
 */
export const firstIdleShare = (index: number, policies: number): number =>
  1 - ((index * GOLDEN_RATIO) % 1) * Math.min(1, policies / MANY_POLICIES);
