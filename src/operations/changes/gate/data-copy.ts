// Keeps a copy of a leader's data during a change's restart, and undoes that restart if it starts with other data.

import { OperationError } from '../../base/context.ts';
import type { DataCopy } from '../../base/data-policy.ts';
import { shortened } from '../../base/text.ts';
import type { MemberStop } from '../../custody/clean-stop.ts';
import { recordsLoss } from '../../custody/losses.ts';
import { accepts, flagFor, refuseUnlessAccepted } from '../../custody/risks.ts';
import { appendedHint, progress } from '../../policy/reasons.ts';
import { HOLD_SECONDS, RestartCopy } from '../../policy/restart-copy.ts';
import { reportOf } from '../../policy/snapshot.ts';
import type { Run } from '../change.ts';
import type { Disruption } from '../change-record.ts';
import { detailsOf } from '../change-record.ts';
import { OtherData, RestartUndone, revertSpec } from '../set/revert.ts';
import { waitUntil } from '../wait.ts';
import { podNamed } from './hold.ts';
import { deleteMember } from './override.ts';
import { whyPodIsNot } from './pod-start.ts';
import type { View } from './view.ts';
import { databaseOf, look } from './view.ts';

/** Only the user can end the interrupted restart, so its journal stays. */
export class ChoiceNeeded extends OperationError {}

const copiesIn = (run: Run, view: View, member: string): RestartCopy => new RestartCopy(databaseOf(run), view, member);

/** A hold that is only renewed may fail, because the member's start is judged before the followers matter. */
async function holdFollowers({ context }: Run, copies: RestartCopy, seconds: number | 'always'): Promise<void> {
  for (const failure of await copies.holdFollowers(seconds)) {
    if (seconds === 0) context.warn('fallback', `a follower may not connect to its leader for a while (${failure})`);
    if (seconds === 'always')
      context.harm('lost-data', `a follower may copy a leader that has started with other data (${failure})`);
  }
}

/** Ends the holds that a failed restart has left. */
export const releaseFollowers = (run: Run, view: View): Promise<void> => holdFollowers(run, copiesIn(run, view, ''), 0);

/**
 * Call it for a leader that is saved and about to stop. A cure goes on without a copy, because a full volume has no
 * room for one. @throws OperationError if the restart would not be reversible, and the user has not accepted that
 */
export async function keepCopy(
  run: Run,
  view: View,
  member: string,
  stop: MemberStop | undefined,
  isCure: boolean,
): Promise<void> {
  const { context, journal } = run;
  const { allowDataLoss, allowUnchecked } = view.snapshot.spec;
  const copies = copiesIn(run, view, member);
  if (!copies.isNeeded) return;
  const unprotected = (error: string): undefined => {
    context.signal.throwIfAborted();
    const { message } = progress.RestartUnprotected({ member, error: shortened(error) });
    if (allowDataLoss || allowUnchecked) context.warn('accepted', message);
    else if (isCure) context.warn('fallback', message);
    else refuseUnlessAccepted(context, 'side-effects', message);
  };
  const makeCopy = async (): Promise<boolean> => {
    const copy = await copies.keep(journal.state.disruption!.uid).catch(({ message }: Error) => unprotected(message));
    if (copy) await journal.save({ disruption: { ...journal.state.disruption!, copy } });
    return copy !== undefined;
  };
  if (await makeCopy()) for (const failure of await copies.holdFollowers(HOLD_SECONDS)) unprotected(failure);
  // A follower on a dead node takes longer to fail than the leader's writes stay paused.
  if (await stop?.saveIfOutdated()) await makeCopy();
}

export const whereKept = (member: string, { path, source }: DataCopy): string =>
  `the data that ${member} had before its restart is kept in its directory ${path}${appendedHint(source)}`;

/**
 * Waits until the member has loaded its data, under another identity than `former`. It need not be Ready, because that
 * may depend on its followers, which stay held meanwhile.
 */
async function untilLoaded(run: Run, member: string, former?: string): Promise<RestartCopy> {
  const { clock } = run.context;
  let copies: RestartCopy | undefined;
  let heldAt = clock.monotonic();
  await waitUntil(run, `${member} has loaded its data`, async () => {
    const why = await whyPodIsNot(run, member, 'running');
    copies = copiesIn(run, await look(run), member);
    if (former === undefined && clock.monotonic() - heldAt > (1000 * HOLD_SECONDS) / 4) {
      await holdFollowers(run, copies, HOLD_SECONDS);
      heldAt = clock.monotonic();
    }
    const isLoaded = why === null && copies.identity !== undefined && copies.identity.id !== former;
    return isLoaded ? null : ((await whyPodIsNot(run, member, 'Ready')) ?? `${member} is starting`);
  });
  return copies!;
}

/** Restarts the member with its former pod template. It must not be saved, because that would overwrite the former files. */
async function withFormerSpec(run: Run, member: string, copy: DataCopy, wrong: RestartCopy): Promise<RestartCopy> {
  await wrong.returnFiles(copy);
  await revertSpec(run);
  await deleteMember(run, member);
  return untilLoaded(run, member, wrong.identity!.id);
}

async function withPresentSpec(run: Run, member: string, copy: DataCopy, wrong: RestartCopy): Promise<RestartCopy> {
  const { id } = wrong.identity!;
  await wrong.putBack(copy).catch(async (error: unknown) => {
    if (copiesIn(run, await look(run), member).identity?.id === id) throw error;
  });
  return untilLoaded(run, member, id);
}

/** After an interruption, the history has the number of items from before the stop, which may be long ago. */
async function withFreshHistory(run: Run, member: string): Promise<RestartCopy> {
  const { context, journal } = run;
  const { memory } = journal.state;
  const history = (memory?.history ?? []).filter((each) => each.member !== member);
  journal.state = { ...journal.state, memory: { ...memory, history } };
  context.note(
    `${member} has far fewer keys than before its restart. It loaded them all, and clients have deleted some`,
  );
  return copiesIn(run, await look(run), member);
}

/**
 * Waits for a restarted member, and lets its followers connect once it has the data of `copy`. `isWatched` means that
 * this run has just restarted it.
 * @throws RestartUndone if it has started with other data, and has its own again; OperationError if it has not
 */
export async function confirmStart(run: Run, member: string, copy: DataCopy, isWatched: boolean): Promise<void> {
  const { context, journal, options } = run;
  const { memory } = journal.state;
  const former = detailsOf(journal.state, 'recreate')?.former;
  let copies = await untilLoaded(run, member);
  const mayBeOutdated = !isWatched && !recordsLoss(run.recalled);
  if (mayBeOutdated && (await copies.isEmptiedByClients(copy))) copies = await withFreshHistory(run, member);
  const hasOtherData = async (): Promise<boolean> =>
    (await copies.judge(copy, isWatched, accepts(options, 'side-effects'))) === 'other';
  const isAccepted = !isWatched && accepts(options, 'data-loss');
  if (isAccepted || !(await hasOtherData())) return holdFollowers(run, copies, 0);

  await holdFollowers(run, copies, 'always');
  // Nothing shows what clients did while no one watched, so only the user can choose between the two.
  if (!isWatched && !accepts(options, 'later-writes'))
    throw new ChoiceNeeded(
      `nothing was changed: ${member} does not seem to have started with the data that it had, and clients may have written since. Check its data. To put its former data back and set those writes aside, pass --accept later-writes. To keep its present data, pass ${flagFor('data-loss')}`,
    );
  context.report({ kind: 'waiting', reason: `${member} has started with other data; putting its data back` });
  try {
    if (former !== undefined) copies = await withFormerSpec(run, member, copy, copies);
    // The cause may also be outside the pod template, such as a ConfigMap that was edited.
    if (former === undefined || (await hasOtherData())) copies = await withPresentSpec(run, member, copy, copies);
    // The other data is no measure for the member's own.
    journal.state = { ...journal.state, memory };
    const view = await look(run);
    copies = copiesIn(run, view, member);
    if (recordsLoss(view.snapshot.data?.history) || (await hasOtherData()))
      throw new Error('it did not load that data at its next start either');
  } catch (error) {
    throw new OtherData(
      `${member} has started with other data, and its former data could not be put back: ${shortened((error as Error).message)}. Writes that were set aside are in ${copy.path}/replaced. Any followers keep the former data until they restart, or you pass ${flagFor('data-loss')}`,
    );
  }
  await holdFollowers(run, copies, 0);
  throw new RestartUndone(
    `${member} started with other data than it had. Its former data is in service again, with the ${former ? 'former' : 'new'} pod template. Any writes that it took in between are only in its directory ${copy.path}/replaced. Delete ${copy.path} once you no longer need them`,
    former,
  );
}

/** Call it once the member is healthy, or was not stopped after all. */
export async function discardIfProved(run: Run, member: string, copy: DataCopy, wasStopped = true): Promise<void> {
  const view = await look(run);
  const copies = copiesIn(run, view, member);
  if (reportOf(member, view.snapshot)?.persistent === false) {
    const ended = progress.PersistenceEnded({ member });
    if (view.snapshot.spec.allowDataLoss) run.context.warn('accepted', ended);
    else run.context.harm('lost-data', ended);
  }
  if (!wasStopped) await holdFollowers(run, copies, 0);
  if (!(await copies.discardIfProved(copy, { wasStopped })))
    run.context.warn(
      'left-behind',
      `${whereKept(member, copy)}, because it is not seen to have loaded the same files. Check its data`,
    );
}

/** The copy of a member that has been stopped. Undefined if there is none, or the member's server still has that data. */
export async function copyOfStopped(run: Run, { member, uid, copy }: Disruption): Promise<DataCopy | undefined> {
  if (copy === undefined) return undefined;
  const pod = await podNamed(run, member);
  return pod?.metadata.uid === uid && !pod.metadata.deletionTimestamp ? undefined : copy;
}

/** Deletes the copy if the member was not stopped after all. */
export async function discardIfUnused(run: Run, disruption: Disruption): Promise<void> {
  const { member, copy } = disruption;
  if (copy !== undefined && (await copyOfStopped(run, disruption)) === undefined)
    await discardIfProved(run, member, copy, false);
}
