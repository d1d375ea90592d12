import { type Context, OperationError } from '../../../base/context.ts';
import type { StatefulSet } from '../../../base/observed.ts';
import { listed } from '../../../base/text.ts';
import { QUIET } from '../../../databases/background-work.ts';
import { type DataProfile, PROFILES } from '../../../members/index.ts';
import { databaseOnly, ISOLATION, isolationPolicies, needsApi, unshared, withoutBystanders } from '../isolation.ts';
import { testLayoutOf, withLayout } from '../reshape.ts';
import type { Choices, Target } from '../target.ts';
import { inTemporaryClasses } from '../test-classes.ts';
import { checkApart, fenced, hasPeerAddresses, noteQuiet, PEER_ADDRESSES } from './apart.ts';
import { completed, layOut } from './complete.ts';
import { type Draft, draftOf, NO_START, type Saved } from './draft.ts';

/**
 * Adapts the workload to run in an isolated restore test. `database` is the profile, if a database-native backup is
 * being restored.
 */
function confined(
  context: Context,
  saved: StatefulSet,
  database: DataProfile | undefined,
  { sourceIsGone, peers }: Choices,
): StatefulSet {
  const { set, removed } = unshared(saved);
  if (removed.length > 0)
    context.note(`the test runs without ${listed(removed, 8)}, which it would share with the source`);
  if (sourceIsGone || database === undefined) return set;
  if (needsApi(database))
    context.note('the test cannot rule out connections to ports 443, 6443 and 8443, which are open for the API server');
  // Keep the sidecars if something may connect to the database through them. That could be another workload in the same
  // restore (`peers`), or the commands of a custom profile.
  else if (peers !== undefined || !PROFILES.some(({ name }) => name === database.name)) return set;
  const needed = needsApi(database) ? databaseOnly(set, database) : withoutBystanders(set, database);
  if (needed.removed.length > 0) context.note(`the test runs the database without ${listed(needed.removed, 8)}`);
  return needed.set;
}

function whyStopped(draft: Draft, set: StatefulSet): string | undefined {
  if (draft.choices.start !== false) return hasPeerAddresses(draft, set) ? PEER_ADDRESSES : undefined;
  if (draft.commands !== undefined) throw new OperationError(NO_START);
  return '--no-start';
}

export async function targetForTest(context: Context, stored: Saved, choices: Choices): Promise<Target> {
  const draft = await draftOf(context, stored, choices, {
    async onVolumes(saved) {
      const temporary = await inTemporaryClasses(context, saved);
      const { volumeLayout = testLayoutOf(temporary) } = choices;
      return volumeLayout === undefined ? temporary : withLayout(temporary, volumeLayout);
    },
    quiet: QUIET,
    isCopy: false,
  });
  const { profile, commands } = draft;
  const whole = confined(context, (await fenced(context, draft)).set, commands && profile, choices);
  const staysStopped = whyStopped(draft, whole);
  if (staysStopped === undefined) checkApart(draft, draft.shares);
  noteQuiet(context, draft);
  // A restore test omits the claims' saved labels and annotations, which could make other tools act on the test's
  // claims.
  const layout = layOut(draft, whole, {});
  // A single NetworkPolicy confines all workloads of a restore test, so it must stay until all of them are gone. It is
  // therefore created only with the first workload, which is cleaned up last.
  const confining = isolationPolicies(layout.set, profile).filter(
    (each) => !(choices.isLaterPart && each.metadata.name === ISOLATION),
  );
  // Drop the source's NetworkPolicies: policies are additive, so they would allow traffic that the test blocks.
  const objects = [...confining, ...layout.others.filter(({ kind }) => kind !== 'NetworkPolicy')];
  return {
    ...completed(draft, layout, objects),
    replacesNothing: false,
    staysStopped,
    needsIsolation: staysStopped === undefined && !choices.sourceIsGone,
  };
}
