// Decides which results still count, and what runs next. `results` has each suite's last run, by its name.

/** `current`, or why a result is no evidence for the code with the fingerprint `source`, after the release `since`. */
export function stateOf(result, { source, since }) {
  if (result?.passed === undefined) return 'never run';
  if (!result.passed) return 'failed';
  return result.source === source && result.since === since ? 'current' : 'stale';
}

/** The suites to run, the longest ago first. A search is always due, because it has new seeds to try. */
export function dueOf(suites, results, isCurrent) {
  const lastRun = ({ name }) => Date.parse(results[name]?.date) || 0;
  return suites.filter((each) => each.seeds !== undefined || !isCurrent(each)).sort((a, b) => lastRun(a) - lastRun(b));
}

/** A run that failed may have ended early, so it does not shorten the guess. */
export function minutesOf({ minutes }, result) {
  if (result?.seconds === undefined) return minutes;
  return result.passed ? result.seconds / 60 : Math.max(minutes, result.seconds / 60);
}

/** Lower seeds are for CI and for runs by hand. */
const FIRST_SEED = 10_000_000;
const SEEDS_PER_HOUR = 10_000;
const EPOCH = Date.UTC(2026, 0, 1);

/**
 * A search that failed repeats its seeds, so that luck cannot clear it. Any other begins after the recorded ones, and
 * after those of earlier hours, whose record may have been lost.
 */
export function firstSeedOf(result, now) {
  if (result?.passed === false && result.seeds !== undefined) return result.seeds.first;
  const byTime = FIRST_SEED + Math.max(0, Math.floor((now - EPOCH) / 3_600_000)) * SEEDS_PER_HOUR;
  return Math.max(byTime, (result?.seeds?.last ?? 0) + 1);
}

/** These say where things are. Any other of our variables could narrow a suite, or point it at another cluster. */
const KEPT = [
  'PERDURE_AT_ONCE',
  'PERDURE_BED',
  'PERDURE_BED_CACHE',
  'PERDURE_CHROMIUM',
  'PERDURE_CNPG',
  'PERDURE_PG_REGRESS',
  'PERDURE_REGRESSION_SQL',
  'PERDURE_WINE',
];

export function environmentOf({ env, needs = [] }, given) {
  const isKept = ([name]) => !name.startsWith('PERDURE_') || [...KEPT, ...needs].includes(name);
  return { ...Object.fromEntries(Object.entries(given).filter(isKept)), ...env };
}
