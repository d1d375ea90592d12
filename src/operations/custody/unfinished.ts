import type { Context } from '../base/context.ts';
import { isAlive } from '../base/facts/operations.ts';
import { shellQuote } from '../base/text.ts';
import { findJournal } from './journal.ts';
import type { RestoreRecord } from './record.ts';

function wayBack({ safetyCopy, swap }: RestoreRecord, namespace: string): string {
  if (swap !== undefined) return ` To go back instead, see: perdure volumes kept -n ${namespace}`;
  return safetyCopy === undefined
    ? ''
    : ` To return to the data from before it: perdure restore ${shellQuote(safetyCopy)} --in-place (and its --key-file, if any)`;
}

/** Describes a change or restore that has left its journal beside a workload, and how to finish or undo it. */
export async function unfinishedWork(
  context: Context,
  namespace: string,
  workload: string,
  { unlessRunning = false } = {},
): Promise<string | undefined> {
  for (const operation of ['change', 'restore'] as const) {
    // This only adds to another result, which a failure here must not replace.
    const journal = await findJournal<RestoreRecord>(context, { operation, namespace, workload }).catch(() => null);
    if (journal === null) continue;
    if (unlessRunning && isAlive(journal, context.clock.now())) continue;
    const { command = 'perdure restore', startedAt } = journal.state;
    const back = operation === 'restore' ? wayBack(journal.state, namespace) : '';
    return `"${command}" began at ${startedAt} and has not finished. If it is no longer running, run it again to finish it.${back}`;
  }
  return undefined;
}
