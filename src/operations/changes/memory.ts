// Carries what a change has learned about the leader's data over to the next change, if this one fails.
import { forgetHistory, lossAdvice, recordsLoss, saveHistory } from '../backup/saved-history.ts';
import type { Run } from './change.ts';
import { whyNotBack } from './gate/judge.ts';
import { look } from './gate/view.ts';

export function warnOfLoss({ context, options, journal }: Run): void {
  if (recordsLoss(journal.state.memory?.history)) context.warn(lossAdvice(options));
}

/** Saves the history of an unfinished change. Call it before the journal is deleted. */
export async function keepMemory(run: Run): Promise<void> {
  const { history = [] } = run.journal.state.memory ?? {};
  if (history.length > 0) await saveHistory(run.context, run.options, history);
  warnOfLoss(run);
}

/** Deletes a saved history once all members are healthy and have the data that it describes. */
export async function dropMemory(run: Run): Promise<void> {
  const { snapshot } = await look(run);
  const { members } = snapshot.facts;
  if (members.length > 0 && members.every((each) => whyNotBack(each, snapshot) === null))
    await forgetHistory(run.context, run.options);
}
