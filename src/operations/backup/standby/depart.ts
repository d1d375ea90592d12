// The source's side of a cut-over. It stops, ships the end of its log, and then learns from the store whether it has become
// the standby or has to come back.

import { allOf } from '../../../base/promises.ts';
import { rfc3339 } from '../../../base/time.ts';
import { failedTo, OperationError } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { lastingUid, ORIGINAL_UID_ANNOTATION } from '../../base/set-identity.ts';
import { hold, memberClaimsOf, undoHold } from '../../custody/hold.ts';
import { parkedBindings } from '../../custody/swap/bindings.ts';
import { startReplicaSets } from '../../custody/swap/replica-sets.ts';
import { unfinishedSwap, type WholeSet } from '../../custody/volume-sets/set.ts';
import { setsIn } from '../../custody/volume-sets/store.ts';
import { liveVersionOf, nameOf, typed } from '../../workload/objects.ts';
import { claimAfter } from '../history/takeovers.ts';
import { loaderOf, locationsOf } from '../restore/load.ts';
import { openBackup, type StoredBackup } from '../stored.ts';
import { formatOf } from './decide.ts';
import { adopt, volumesOfMember } from './former-leader.ts';
import { keepLogFrom } from './marker.ts';
import { shipFinalPiece } from './pieces.ts';
import type { Copy, Departure } from './record.ts';
import { positionOf } from './route.ts';
import { plannedRun } from './run.ts';
import type { Session, StoreSession } from './session.ts';
import { mount, type Planned, removeAllBut, unmount } from './volumes.ts';

const REASON = 'it was cut over to another cluster';

/** A failover manager may promote a follower while the members stop. Its writes would be in no stored log. */
async function checkOthersFollowed(session: Session, planned: Planned, kept: WholeSet, { backup }: StoredBackup) {
  const { replicas = 1, ordinals } = kept.workload.spec;
  const members = Array.from(
    { length: replicas },
    (_, index) => `${nameOf(kept.workload)}-${(ordinals?.start ?? 0) + index}`,
  );
  const check = async (member: string): Promise<void> => {
    const { checkFollowed } = planned.target.commands.log!;
    const volumes = volumesOfMember(kept, member);
    const isKept = (name: string): boolean => parkedBindings(kept).some(({ claim }) => nameOf(claim) === name);
    if (!Object.values(volumes.claims).every(isKept)) return;
    if (checkFollowed === undefined) throw new Error('that cannot be checked');
    const run = await mount(session, planned, volumes);
    const text = (command: readonly string[], values = {}) =>
      loaderOf(run).text(command, { ...locationsOf(run), ...values });
    await checkFollowed({ text }, backup.status.log!).finally(() => unmount(run));
  };
  const others = members.filter((each) => each !== backup.spec.member);
  await allOf(others.map((each) => check(each).catch(failedTo(session.context, `${each} may have taken writes`))));
}

/** Takes a database out of service, and returns the piece with the end of its log. `last` is its latest piece. */
export async function depart(
  session: StoreSession,
  set: StatefulSet,
  { base, last }: Readonly<Record<'base' | 'last', StoredBackup>>,
  { since, successor }: Pick<Departure, 'since' | 'successor'>,
): Promise<StoredBackup> {
  const { context, store, keyFile } = session;
  const { name = '', namespace = '', uid = '' } = set.metadata;
  const planned = await plannedRun(context, session, base, [last]);
  const metadata = { name, namespace, uid, annotations: { [ORIGINAL_UID_ANNOTATION]: `${lastingUid(set)}/${uid}` } };
  const departure: Departure = { set: { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata }, since, successor };
  await session.save({ phase: 'leaving', departure, workload: name, copy: undefined, obstacle: undefined });
  context.report({ kind: 'step', step: 'stop', description: `stop sts/${name}, and hold it` });
  const kept = await hold(context, set, REASON);
  if (kept === undefined) throw new OperationError(`sts/${name} had no volumes`);

  context.report({ kind: 'step', step: 'save-log', description: 'ship the end of its log' });
  const { member } = last.backup.spec;
  const volumes = volumesOfMember(kept, member);
  const [leader] = await allOf([mount(session, planned, volumes), checkOthersFollowed(session, planned, kept, last)]);
  const saved = await shipFinalPiece(leader, session, last).catch(
    failedTo(context, `the end of the log of ${member} could not be shipped`),
  );
  const final = await openBackup(store, saved.metadata.name, keyFile);
  const position = { ...positionOf(final), own: saved.status.log!.cursors?.to };
  const copy: Copy = { ...volumes, format: formatOf(final.backup), seededFrom: position.holdsUntil, position };
  await keepLogFrom(session, name, position);
  await session.save({ departure: { ...departure, copy } });
  return final;
}

/** The StatefulSet of a departure whose hold has not begun, or has been interrupted. */
async function notHeldYet({ context, namespace }: Session, { set }: Departure): Promise<StatefulSet | undefined> {
  const live = await liveVersionOf(context, namespace, typed(set));
  const swap = unfinishedSwap(await setsIn(context, namespace), nameOf(set));
  if (swap !== undefined) return live ?? swap.outgoing.workload;
  const hasVolumes = live !== null && (await memberClaimsOf(context, namespace, live)).real.length > 0;
  return hasVolumes ? live : undefined;
}

/** Ends the phase `leaving`. Unless the other side has claimed the next generation, this side does, and so locks it out. */
export async function settleDeparture(session: StoreSession): Promise<void> {
  const { context, store, record } = session;
  if (record.phase !== 'leaving') return;
  const { departure } = record;
  const { set, since, successor, copy } = departure;
  const own = { from: successor, by: lastingUid(set) ?? '', time: rfc3339(context.clock.now()) };
  const { by } = await claimAfter(store, nameOf(set), since, own);
  if (by === own.by) return session.save({ phase: 'returning' });
  if (copy === undefined && (await notHeldYet(session, departure)) !== undefined)
    return session.save({ phase: 'stopping' });
  // A standby that was promoted without the end of the log lacks writes, so the volumes stay kept.
  const follows = by === successor && copy !== undefined;
  if (follows) await adopt(session, departure, copy);
  await session.save({ phase: 'following', copy: follows ? copy : undefined });
}

/** Ends the phase `returning`. It needs no store. */
export async function comeBack(session: Session): Promise<void> {
  const { context, record } = session;
  if (record.phase !== 'returning') return;
  const set = typed(record.departure.set);
  context.report({ kind: 'step', step: 'put-back', description: `start sts/${nameOf(set)} again where it was` });
  await removeAllBut(session, undefined);
  await undoHold(context, set);
  await session.save({ phase: 'following' });
}

/** Ends the phase `stopping`. It needs no store, but more permissions than a Standby's Job has. */
export async function finishHold(session: Session): Promise<void> {
  const { context, record } = session;
  if (record.phase !== 'stopping') return;
  const set = await notHeldYet(session, record.departure);
  if (set !== undefined)
    await hold(context, set, 'a standby replaced it during a cut-over, and may lack its last writes');
  await startReplicaSets(context, session.namespace, nameOf(record.departure.set));
  await session.save({ phase: 'following' });
}
