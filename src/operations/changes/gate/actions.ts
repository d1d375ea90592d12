// Runs switchovers and profile actions, such as `beforeStop`, for commands like `perdure resize`. In ordinary rollouts,
// the DataPolicy controller runs them instead.
import { OperationError } from '../../base/context.ts';
import type { ActionStatus } from '../../base/data-policy.ts';
import { afterStep } from '../../policy/actions.ts';
import type { Switchover } from '../../policy/decision.ts';
import { leadersOf } from '../../policy/snapshot.ts';
import type { Run } from '../change.ts';
import { waitUntil } from '../wait.ts';
import { announceSwitchover } from './announce.ts';
import { databaseOf, hasPolicy, look, type View } from './view.ts';

const ELECTION_MS = 60_000;
/** How long to keep waiting for a switchover after its request failed, because it may still have taken effect. */
const AFTER_ERROR_MS = 15_000;

/** Waits until there is exactly one leader, and that leader is not `from`. */
export const untilSucceeded = (run: Run, from: string, error?: string): Promise<void> =>
  waitUntil(
    run,
    `another member has taken over from ${from}`,
    async () => {
      const leaders = leadersOf((await look(run)).snapshot);
      return leaders.length === 1 && leaders[0] !== from
        ? null
        : (error ?? 'the database has not changed its leader yet');
    },
    error === undefined ? ELECTION_MS : AFTER_ERROR_MS,
  );

export async function requestSwitchover(run: Run, view: View, switchover: Switchover): Promise<void> {
  if (hasPolicy(view)) await announceSwitchover(run, view, switchover);
  await untilSucceeded(run, switchover.from, await databaseOf(run).requestSwitchover(view, switchover));
}

/**
 * Runs one step of a profile action, and saves the action's state in `journal.state.disruption`. Returns null once the
 * action is done. Until then, returns a progress message or the last error.
 */
export async function advance(run: Run, view: View, action: ActionStatus): Promise<string | null> {
  const { journal } = run;
  const disruption = journal.state.disruption!;
  if (disruption.action === undefined) await journal.save({ disruption: { ...disruption, action } });
  const next = afterStep(action, await databaseOf(run).step(view, action));
  await journal.save({ disruption: { ...disruption, action: next } });
  const left = next.error ?? next.progress?.message ?? `${action.name} is running for ${action.member}`;
  if (next.blocked) throw new OperationError(left);
  return next.done ? null : left;
}

/** Runs the named action to completion, resuming from the state that `advance` last saved in the journal. */
export const complete = (run: Run, name: 'beforeStop' | 'afterStart'): Promise<void> =>
  waitUntil(run, `the profile's ${name} is done`, async () =>
    advance(run, await look(run, { query: false }), { ...run.journal.state.disruption!.action!, name }),
  );
