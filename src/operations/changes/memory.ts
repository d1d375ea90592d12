// A change keeps a history of the leader's data (its identity and log position) to detect data loss. If the change
// fails, the history is saved for the next change.
import { forgetHistory, lossAdvice, recordsLoss, saveHistory } from '../backup/saved-history.ts';
import type { Run } from './change.ts';
import { whyNotBack } from './gate/judge.ts';
import { look } from './gate/view.ts';

/** Saves the history of an unfinished change. Call it before the journal is deleted. */
export async function keepMemory({ context, options, journal }: Run): Promise<void> {
  const { history = [] } = journal.state.memory ?? {};
  if (history.length > 0 && !options.dryRun) await saveHistory(context, options, history);
  if (recordsLoss(history)) context.warn(lossAdvice(options));
}

/** Saves the history if it shows a loss of data, which new writes could hide from a later run. */
export async function keepLoss(run: Run): Promise<void> {
  if (recordsLoss(run.journal.state.memory?.history)) await keepMemory(run);
}

/**
 * Removes the history entries that were recorded while this member was the leader. Call it when the user has chosen to
 * give the member older data.
 */
export async function forgetDataOf({ context, options, journal }: Run, name: string): Promise<void> {
  const { memory } = journal.state;
  const history = (memory?.history ?? []).filter(({ member }) => member !== name);
  await journal.save({ memory: { ...memory, history } });
  if (history.length === 0) await forgetHistory(context, options);
}

/** Deletes a saved history once all members are healthy and have the data that it describes. */
export async function dropMemory(run: Run): Promise<void> {
  const { snapshot } = await look(run);
  const { members } = snapshot.facts;
  if (members.length > 0 && members.every((each) => whyNotBack(each, snapshot) === null))
    await forgetHistory(run.context, run.options);
}
