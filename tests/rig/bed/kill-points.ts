// Chooses where to kill a command, from the steps that it took in an undisturbed run.

/** A longer time between two acknowledged writes counts as downtime. */
const OUTAGE_MS = 1000;
const STOPS = /^(POST pods\/db-0\/eviction|PATCH statefulsets\/db) /;
const CHANGES_PODS = /^(POST pods|PATCH pods\/db-0|\w+ statefulsets\S*) /;

export interface Step {
  readonly name: string;
  readonly at: number;
}

interface Outage {
  readonly from: number;
  readonly until: number;
}

/** Reads what kill-at-step.mjs has printed. */
export const stepsIn = (output: string): readonly Step[] =>
  [...output.matchAll(/step at (\d+): (.*)/g)].map(([, at, name = '']) => ({ name, at: Number(at) }));

const outagesIn = (writes: readonly number[]): readonly Outage[] =>
  writes
    .map((until, index) => ({ from: writes[index - 1] ?? until, until }))
    .filter(({ from, until }) => until - from > OUTAGE_MS);

/** The longest outage. */
export const downSeconds = (writes: readonly number[]): number =>
  Math.max(0, ...outagesIn(writes).map(({ from, until }) => until - from)) / 1000;

/** Every step from the stop until the database is back, and each other one that creates a pod or changes the workload. */
export function killPoints(steps: readonly Step[], writes: readonly number[]): readonly string[] {
  const stop = steps.find(({ name }) => STOPS.test(name));
  const outage = stop && outagesIn(writes).find(({ until }) => until > stop.at + OUTAGE_MS);
  if (stop === undefined || outage === undefined) throw new Error('the command did not stop the database');
  const isWhileDown = ({ at }: Step): boolean => at >= stop.at && at <= outage.until;
  return steps.filter((step) => isWhileDown(step) || CHANGES_PODS.test(step.name)).map(({ name }) => name);
}

/** Orders steps so that the first trials already reach every phase of the command. */
export const spread = (steps: readonly string[]): string[] =>
  [0, 2, 1, 3].flatMap((offset) => steps.filter((_, index) => index % 4 === offset));
