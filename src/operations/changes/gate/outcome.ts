import { servicesIn } from '../../backup/swap/confirm.ts';
import { type DatabaseState, type Standing, standingOf, wholeStanding, whyIncomplete } from '../../custody/outcome.ts';
import { allMembers } from '../../policy/sets.ts';
import type { Run } from '../change.ts';
import { waitUntil } from '../wait.ts';
import { look, type View } from './view.ts';

const stateIn = async ({ context }: Run, { snapshot }: View): Promise<DatabaseState> => ({
  members: allMembers(snapshot),
  data: snapshot.profile && snapshot.data,
  services: await servicesIn(context, snapshot.facts.namespace),
});

export const standingIn = async (run: Run, view: View): Promise<Standing> => standingOf(await stateIn(run, view));

/**
 * Waits until everything that worked before the change works again. Trouble that the change found, and did not cause,
 * is a warning.
 */
export async function confirmOutcome(run: Run, before: Standing): Promise<void> {
  let state: DatabaseState | undefined;
  await waitUntil(run, 'the database serves as it did before', async () => {
    state = await stateIn(run, await look(run));
    return whyIncomplete(before, state) ?? null;
  });
  const trouble = state!.members.length > 0 && whyIncomplete(wholeStanding(state!), state!);
  if (trouble) run.context.warn(`as before this change, ${trouble}`);
}
