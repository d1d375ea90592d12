// Makes the restart of a leader reversible, if its data depends on how it next starts. A copy is kept out of that
// start's reach. It is put back if the member starts with other data, and deleted once the member is seen to have it.
import { OperationError } from '../../base/context.ts';
import type { MemberFacts } from '../../base/member-facts.ts';
import { shortened } from '../../base/text.ts';
import { deleteCopy } from '../../custody/effects.ts';
import { recordsLoss } from '../../custody/losses.ts';
import { accepts } from '../../custody/risks.ts';
import { restartOf } from '../../databases/day-two.ts';
import type { DataCopies } from '../../databases/restart/driver.ts';
import { driverOf } from '../../members/driver.ts';
import { reportOf } from '../../policy/snapshot.ts';
import type { DataCopy, Disruption, Run } from '../change.ts';
import { waitUntil } from '../wait.ts';
import { podNamed } from './hold.ts';
import { untilPodIs } from './pod-start.ts';
import { databaseOf, look, type View } from './view.ts';

const PUT_BACK_MS = 30 * 60_000;

const copiesOf = ({ snapshot: { profile } }: View): DataCopies | undefined =>
  profile && driverOf(profile).runsScripts ? restartOf(profile.name).copies : undefined;

const identityOf = (report: MemberFacts | undefined) => (report?.identity?.known ? report.identity.value : undefined);

/** Call it for a leader that is saved and about to stop. If no copy can be made, the change goes on with a warning. */
export async function keepCopy(run: Run, view: View, member: string): Promise<void> {
  const { context, journal } = run;
  const copies = copiesOf(view);
  const report = reportOf(member, view.snapshot);
  if (copies === undefined || report?.role !== 'leader' || report.persistent === false) return;
  // The name is that of this pod, so a copy that an earlier restart has left is never replaced.
  const command = copies.keep(`perdure-before-restart-${journal.state.disruption!.uid.slice(0, 8)}`);
  const printed = await databaseOf(run)
    .exec(view, member, command)
    .catch(({ message }: Error) => {
      context.warn(`no copy of the data of ${member} can be kept during its restart: ${shortened(message)}`);
      return '';
    });
  const [path, source] = printed.split('\n');
  if (!path || !source) return;
  const copy = { path, source, items: identityOf(report)?.items ?? 0 };
  await journal.save({ disruption: { ...journal.state.disruption!, copy } });
}

export const whereKept = (member: string, { path }: DataCopy): string =>
  `the data that ${member} had before its restart is kept in its directory ${path}`;

interface Start {
  readonly isLossRecorded: boolean;
  /** The files that the member has loaded. */
  readonly source: string;
  readonly items: number | undefined;
}

/** Other files with as many items may be the result of a migration, so they prove neither a loss nor its absence. */
export function judgeStart(copy: DataCopy, { isLossRecorded, source, items }: Start): 'same' | 'other' | 'unproved' {
  if (isLossRecorded) return 'other';
  if (source === copy.source) return 'same';
  return items !== undefined && items < copy.items ? 'other' : 'unproved';
}

/** Waits until the member has loaded its data, under another identity than `former`. */
async function untilLoaded(run: Run, member: string, former?: string): Promise<View> {
  let view: View | undefined;
  await waitUntil(run, `${member} has loaded its data`, async () => {
    await untilPodIs(run, member, 'Ready');
    view = await look(run);
    const identity = identityOf(reportOf(member, view.snapshot));
    return identity === undefined || identity.id === former ? `${member} is starting` : null;
  });
  return view!;
}

async function verdictOn(run: Run, view: View, member: string, copy: DataCopy) {
  const report = reportOf(member, view.snapshot);
  const isLossRecorded = recordsLoss(view.snapshot.data?.history);
  const source = await databaseOf(run)
    .exec(view, member, copiesOf(view)!.source)
    .catch(() => undefined);
  // A follower has its leader's data, whatever it has loaded. That leader is checked against the history.
  if (report?.role !== 'leader') return isLossRecorded ? 'unproved' : 'same';
  if (source === undefined) return isLossRecorded ? 'other' : 'unproved';
  // With this risk accepted, the user may have asked for other files.
  const items = accepts(run.options, 'side-effects') ? undefined : identityOf(report)?.items;
  return judgeStart(copy, { isLossRecorded, source: source.trim(), items });
}

/**
 * Waits for a restarted member. If it has started with other data, this puts the copy back, and returns true.
 * @throws OperationError if that fails
 */
export async function putBackIfLost(run: Run, member: string, copy: DataCopy): Promise<boolean> {
  const view = await untilLoaded(run, member);
  if ((await verdictOn(run, view, member, copy)) !== 'other') return false;
  const { id } = identityOf(reportOf(member, view.snapshot))!;
  const failure = (why: string) =>
    new OperationError(`${member} has started with other data, and its former data could not be put back: ${why}`);
  run.context.report({ kind: 'waiting', reason: `${member} has started with other data; putting its data back` });
  await databaseOf(run)
    .exec(view, member, copiesOf(view)!.putBack(copy.path), PUT_BACK_MS)
    .catch(async ({ message }: Error) => {
      // The command also fails if the container ends with its server.
      if (identityOf(reportOf(member, (await look(run)).snapshot))?.id === id) throw failure(shortened(message));
    });
  const { snapshot } = await untilLoaded(run, member, id);
  if (recordsLoss(snapshot.data?.history)) throw failure('it did not load that data at its next start either');
  return true;
}

async function discard(run: Run, view: View, member: string, { path }: DataCopy): Promise<void> {
  await deleteCopy((command) => databaseOf(run).exec(view, member, command), path).catch(({ message }: Error) =>
    run.context.warn(`${member} still has a copy of its data in ${path} (${shortened(message)}). Delete it`),
  );
}

/** Call it once the member is healthy. Deletes the copy if the member has loaded the files that it was made from. */
export async function discardIfProved(run: Run, member: string, copy: DataCopy): Promise<void> {
  const view = await look(run);
  if (copiesOf(view) && (await verdictOn(run, view, member, copy)) === 'same') return discard(run, view, member, copy);
  run.context.warn(`${whereKept(member, copy)}, because it is not seen to have loaded the same files. Check its data`);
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
    await discardIfProved(run, member, copy);
}
