// What the operator does once the lock of a killed command has expired.
import { contextOf } from '../../src/operations/base/context.ts';
import { findJournal } from '../../src/operations/custody/journal.ts';
import { bringBack, NeedsUser } from '../../src/operations/recovery/bring-back.ts';
import { NAMESPACE as namespace } from './database.ts';

/** Resolves with `needsUser` if the operator has declined. */
export const recoverDead = (workload) => async (given) => {
  const context = contextOf({ ...given, isOperator: true });
  for (const operation of ['change', 'restore']) {
    const key = { operation, namespace, workload };
    const journal = await findJournal(context, key);
    if (!journal?.holder) continue;
    try {
      await bringBack(context, key, journal);
    } catch (error) {
      if (error instanceof NeedsUser) return { needsUser: true };
      throw error;
    }
  }
  return { needsUser: false };
};

/** In every other seed, killed commands die for good. This draws no random number, so each seed keeps its steps. */
export function withDeaths(sequence) {
  if (sequence.seed % 2 === 0) return sequence;
  const dying = (step) =>
    step.fault?.kind === 'kill' ? { ...step, fault: { ...step.fault, diesForGood: true } } : step;
  return { ...sequence, steps: sequence.steps.map(dying) };
}
