import { isRecord } from '../../../src/base/json.ts';
import type { Case, Step } from './case.ts';
import type { Json } from './connection.ts';

const without = <T>(list: readonly T[], index: number): T[] => list.filter((_, i) => i !== index);

/** The value with one field or item less, at any depth. */
function smallerValues(value: Json): Json[] {
  if (Array.isArray(value)) {
    return value.flatMap((item, i) => [without(value, i), ...smallerValues(item).map((each) => value.with(i, each))]);
  }
  if (!isRecord(value)) return [];
  return Object.keys(value).flatMap((key) => {
    const { [key]: inner, ...rest } = value;
    return [rest, ...smallerValues(inner).map((each) => ({ ...value, [key]: each }))];
  });
}

function* smallerSteps(step: Step): Generator<Step> {
  for (const [i, [name]] of step.query.entries()) {
    // The selector keeps the request away from the objects of other cases.
    if (name !== 'labelSelector') yield { ...step, query: without(step.query, i) };
  }
  const { accept, ...headers } = step.headers;
  if (accept !== undefined) yield { ...step, headers };
  const { body } = step;
  if (body === undefined) return;
  if (body.damage !== undefined) yield { ...step, body: { ...body, damage: undefined } };
  if (body.extra !== undefined) yield { ...step, body: { ...body, extra: undefined } };
  for (const i of body.edits.keys()) yield { ...step, body: { ...body, edits: without(body.edits, i) } };
  for (const [i, edit] of body.edits.entries()) {
    for (const value of smallerValues(edit.value)) {
      yield { ...step, body: { ...body, edits: body.edits.with(i, { ...edit, value }) } };
    }
  }
}

function* smallerCases(steps: readonly Step[]): Generator<readonly Step[]> {
  const last = steps.at(-1)!;
  if (steps.length > 1) yield [last];
  const creation = steps.slice(0, -1).filter(({ ifAbsent }) => ifAbsent);
  if (steps.length > 2 && creation.length > 0) yield [...creation, last];
  for (let i = 0; i < steps.length - 1; i++) yield without(steps, i);
  for (const [i, step] of [...steps.entries()].reverse()) {
    for (const smaller of smallerSteps(step)) yield steps.with(i, smaller);
  }
}

/**
 * The smallest case found whose last request still differs: that request, after only those that it depends on.
 * `differs` is called at most `maxAttempts` times.
 */
export async function shrink(
  start: Case,
  differs: (candidate: Case) => Promise<boolean>,
  maxAttempts: number,
): Promise<Case> {
  let best = start;
  let attempts = 0;
  // Candidates that failed in one pass would mostly fail in the next, so a pass resumes where the last one succeeded.
  for (let skip = 0; attempts < maxAttempts; ) {
    const candidates = [...smallerCases(best.steps)];
    while (skip < candidates.length && attempts++ < maxAttempts) {
      if (await differs({ ...best, steps: candidates[skip]! })) break;
      skip++;
    }
    if (skip >= candidates.length || attempts > maxAttempts) break;
    const steps = candidates[skip]!;
    skip = steps.length < best.steps.length - 1 ? 0 : Math.max(0, skip - 1);
    best = { ...best, steps };
  }
  return best;
}
