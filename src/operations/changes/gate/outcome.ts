import { uncancellable } from '../../base/context.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { readLedger, updateLedger } from '../../custody/ledger.ts';
import { type Listeners, readListeners } from '../../custody/listeners.ts';
import { withoutEnded } from '../../custody/losses.ts';
import {
  type DatabaseState,
  podsBehindServices,
  type Standing,
  standingOf,
  unconfirmedPorts,
  wholeStanding,
  whyIncomplete,
  whyPortClosed,
} from '../../custody/outcome.ts';
import { servicesIn } from '../../custody/swap/confirm.ts';
import type { Run } from '../change.ts';
import { waitUntil } from '../wait.ts';
import { look, membersIn, type View } from './view.ts';

async function stateIn({ context }: Run, view: View, earlier?: Listeners): Promise<DatabaseState> {
  const state = { ...membersIn(view), services: await servicesIn(context, view.snapshot.facts.namespace) };
  return { ...state, listeners: await readListeners(context, podsBehindServices(state), earlier) };
}

/** What worked before an earlier run of this change left the database worse off. */
async function owedStanding({ context, options, journal }: Run, view: View): Promise<Standing | undefined> {
  const { shortfall } = (await readLedger(context, options).catch(unlessForbidden)) ?? {};
  const isOfThisChange = shortfall?.command === journal.state.command && shortfall?.version === versionOf(view);
  return isOfThisChange ? shortfall.standing : undefined;
}

/** What works now. A port that an earlier run has closed still counts as open. */
export async function standingIn(run: Run, view: View): Promise<Standing> {
  const { ports } = (await owedStanding(run, view)) ?? {};
  return { ...standingOf(await stateIn(run, view)), ...(ports && { ports }) };
}

/**
 * Waits until everything that worked before the change works again. Trouble that the change found, and did not cause,
 * is a warning.
 */
export async function confirmOutcome(run: Run, before: Standing): Promise<void> {
  let state: DatabaseState | undefined;
  await waitUntil(run, 'the database serves as it did before', async () => {
    state = await stateIn(run, await look(run), state?.listeners);
    return whyIncomplete(before, state) ?? null;
  });
  for (const port of unconfirmedPorts(before, state!))
    run.context.harm('locked-out', `${port}. Check that its clients can connect`);
  warnOfTrouble(run, state!, 'as before this change');
}

/** Keeps a pod template that has closed a member's port from reaching the next member. */
export async function confirmPorts(run: Run, member: string, before: Standing): Promise<void> {
  const ports = before.ports?.filter(({ isOnAll }) => isOnAll) ?? [];
  if (ports.length === 0 || !before.members.includes(member)) return;
  let state: DatabaseState | undefined;
  await waitUntil(run, `${member} accepts connections`, async () => {
    state = await stateIn(run, await look(run, { query: false }), state?.listeners);
    return whyPortClosed({ ...before, ports, members: [member] }, state) ?? null;
  });
}

function warnOfTrouble({ context }: Run, state: DatabaseState, prefix: string): void {
  const trouble = state.members.length > 0 && whyIncomplete(wholeStanding(state), state);
  if (trouble) context.warn('next-step', `${prefix}, ${trouble}`);
}

export const isWorseOff = async (run: Run, view: View, before: Standing): Promise<boolean> =>
  whyIncomplete(before, await stateIn(run, view)) !== undefined;

const versionOf = ({ set: { metadata } }: View): string => `${metadata.uid}/${metadata.generation}`;

/** After a failure, records what worked before the change, unless all of that works now. */
export async function keepShortfall(run: Run): Promise<void> {
  const { command, standing } = run.journal.state;
  if (standing === undefined) return;
  const context = uncancellable(run.context);
  try {
    const view = await look({ ...run, context });
    if (!(await isWorseOff({ ...run, context }, view, standing))) return;
    const shortfall = { command, version: versionOf(view), standing };
    await updateLedger(context, run.options, (ledger) => ({ ...ledger, shortfall }));
  } catch (error) {
    context.warn(
      'unfinished',
      `the failure could not be recorded (${(error as Error).message}), so check the database after a rerun`,
    );
  }
}

/** Removes from the ledger the trouble that a passed final check has shown to be over. */
export const recordOutcome = ({ context, options, journal }: Run): Promise<unknown> =>
  updateLedger(context, options, (ledger) =>
    withoutEnded(ledger.shortfall ? { ...ledger, shortfall: undefined } : ledger, journal.state.memory?.history ?? []),
  ).catch(unlessForbidden);

/** For a change without steps. If an earlier run of it left the database worse off, the final check is still due. */
export async function confirmUnchanged(run: Run, view: View): Promise<void> {
  const owed = await owedStanding(run, view);
  if (owed === undefined) return warnOfTrouble(run, { ...membersIn(view), services: [] }, 'although no step is left');
  await confirmOutcome(run, owed);
  await recordOutcome(run);
}
