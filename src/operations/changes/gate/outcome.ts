import { servicesIn } from '../../backup/swap/confirm.ts';
import { type Listeners, readListeners } from '../../custody/listeners.ts';
import {
  type DatabaseState,
  podsBehindServices,
  type Standing,
  standingOf,
  unconfirmedPorts,
  wholeStanding,
  whyIncomplete,
} from '../../custody/outcome.ts';
import { allMembers } from '../../policy/sets.ts';
import type { Run } from '../change.ts';
import { waitUntil } from '../wait.ts';
import { look, type View } from './view.ts';

const membersIn = ({ snapshot }: View): Pick<DatabaseState, 'members' | 'data'> => ({
  members: allMembers(snapshot),
  data: snapshot.profile && snapshot.data,
});

async function stateIn({ context }: Run, view: View, earlier?: Listeners): Promise<DatabaseState> {
  const state = { ...membersIn(view), services: await servicesIn(context, view.snapshot.facts.namespace) };
  return { ...state, listeners: await readListeners(context, podsBehindServices(state), earlier) };
}

export const standingIn = async (run: Run, view: View): Promise<Standing> => standingOf(await stateIn(run, view));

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
  for (const warning of unconfirmedPorts(before, state!)) run.context.warn(warning);
  warnOfTrouble(run, state!, 'as before this change');
}

function warnOfTrouble({ context }: Run, state: DatabaseState, prefix: string): void {
  const trouble = state.members.length > 0 && whyIncomplete(wholeStanding(state), state);
  if (trouble) context.warn(`${prefix}, ${trouble}`);
}

/** For a change without steps. An earlier run of it may have failed its final check. */
export const warnIfTroubled = (run: Run, view: View): void =>
  warnOfTrouble(run, { ...membersIn(view), services: [] }, 'although no step is left');
