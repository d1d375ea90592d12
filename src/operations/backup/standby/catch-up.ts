// Brings a standby to the end of the stored log. If it cannot get there, new volumes are loaded beside it, and replace it
// once they have.

import { nameSuffix } from '../../../base/random.ts';
import { OperationError } from '../../base/context.ts';
import { counted } from '../../base/text.ts';
import { addPlaceholders } from '../../custody/hold.ts';
import { endOf } from '../../databases/log/span.ts';
import { liveVersionOf } from '../../workload/objects.ts';
import { type Measurement, withLastMeasured } from '../history/measurement-file.ts';
import { checkCanClaim, type Takeover, takeoversIn } from '../history/takeovers.ts';
import { applyLog } from '../restore/load.ts';
import type { DatabaseRun } from '../restore/run.ts';
import { runSteps, stepsOf } from '../restore/steps.ts';
import { whileReading } from '../retention/markers.ts';
import type { StoredBackup } from '../stored.ts';
import { compareReplayed, doubtsIn } from './compare.ts';
import { doubted, formatOf, isSpoiled, isWorthSeeding, obstacleOf } from './decide.ts';
import { keepIfLed } from './former-leader.ts';
import { keepLogFrom } from './marker.ts';
import type { Copy, Obstacle, Position } from './record.ts';
import { type Leg, positionOf, type Route, routeFrom } from './route.ts';
import { lastPieceAt, plannedRun } from './run.ts';
import type { StoreSession } from './session.ts';
import { takeSettings } from './settings.ts';
import { createClaims, expandClaims, hasVolumes, mount, newVolumes, type Planned, removeAllBut } from './volumes.ts';

export interface Standing {
  readonly copy: Copy;
  /** Its pieces are the last one that the copy has. */
  readonly planned: Planned;
  /** Those that the store had before its log was read. */
  readonly takeovers: readonly Takeover[];
  /** Why the store has later writes than the copy. */
  readonly obstacle: Obstacle | undefined;
}

export interface CatchUp {
  /** If false, the last pieces may be left for the recovery that ends a promotion. */
  readonly pauses: boolean;
  /** If false, a standby that cannot follow stays as it is. */
  readonly maySeed: boolean;
  /** What to compare it with on the way. Default: the measurement of the last piece. */
  readonly measurement?: Measurement | undefined;
}

const LOADING_STEPS = ['fit', 'load', 'load-files', 'check-files', 'checksum'];

const piecesOf = ({ legs }: Route): readonly StoredBackup[] => legs.flatMap(({ pieces }) => pieces);

/** A given measurement is of the present leader, so its marker means nothing in an earlier log. */
const onLeg = (how: CatchUp, { legs }: Route, leg: Leg): CatchUp =>
  leg === legs.at(-1) ? how : { ...how, measurement: undefined };

/** Only a measurement with a marker can be compared without starting the database. A promotion waits for none. */
async function measurementFor({ keyFile }: DatabaseRun, { from, pieces }: Leg, how: CatchUp): Promise<Measurement> {
  if (!how.pauses || from.span.cursors === undefined) return {};
  return how.measurement ?? (await withLastMeasured(pieces, keyFile)).at(-1)?.backup.status ?? {};
}

async function replayLeg(run: DatabaseRun, copy: Copy, leg: Leg, how: CatchUp): Promise<Copy> {
  const { from, pieces } = leg;
  const { own } = copy.position;
  const description = `replay ${counted(pieces.length, 'log piece')}`;
  if (pieces.length > 0) run.context.report({ kind: 'step', step: 'load-log', description });
  const measurement = await measurementFor(run, leg, how);
  await takeSettings(run, pieces);
  const standby = { span: from.span, own, pauses: how.pauses };
  const replayed = (await applyLog({ ...run, pieces, standby }, measurement.marker)) ?? {};
  const { progress, doubts = [] } = replayed;
  const comparison = compareReplayed(measurement, replayed);
  const last = pieces.at(-1);
  const end = last === undefined ? from : positionOf(last);
  const cursors = progress && { cursors: endOf(end.span, progress.reached).cursors! };
  const position: Position = { ...end, span: { ...end.span, ...cursors }, own: progress?.own };
  const advanced = { ...copy, position, isChanging: false, failures: 0, comparison };
  return doubted(advanced, [...doubts, ...doubtsIn(comparison)]);
}

/** A replay that cannot be repeated must not fail on a piece that is damaged, or that cannot be downloaded. */
async function readAhead({ pieces, from }: Leg): Promise<void> {
  if (from.span.cursors !== undefined) for (const piece of pieces) for await (const _ of piece.stored());
}

async function advance(session: StoreSession, run: DatabaseRun, start: Copy, route: Route, how: CatchUp) {
  let copy = start;
  for (const leg of route.legs) {
    if (leg.pieces.length === 0) {
      copy = { ...copy, position: { ...leg.from, own: copy.position.own } };
      continue;
    }
    await session.save({ copy: { ...copy, failures: (copy.failures ?? 0) + 1 } });
    await readAhead(leg);
    await session.save({ copy: { ...session.record.copy!, isChanging: true } });
    copy = await replayLeg(run, copy, leg, onLeg(how, route, leg));
  }
  await session.save({ copy });
  return copy;
}

async function follow(session: StoreSession, planned: Planned, start: Copy, route: Route, how: CatchUp) {
  if (route.end.entry === start.position.entry) return start;
  await expandClaims(session, planned, start);
  // An interrupted replay may still be running in the pod.
  const copy = await advance(session, await mount(session, planned, start, start.isChanging), start, route, how);
  await keepLogFrom(session, planned.stored.backup.spec.statefulSet, copy.position);
  return copy;
}

async function seed(session: StoreSession, planned: Planned, route: Route, how: CatchUp): Promise<Copy> {
  const { context, record } = session;
  const { backup, name } = planned.stored;
  const position = route.legs[0]!.from;
  const volumes = newVolumes(planned, `${nameSuffix(context.random, 5)}-standby`);
  context.report({ kind: 'step', step: 'seed', description: `load ${name} onto new volumes` });
  // The source then ships every minute by the time the backup is loaded.
  await keepLogFrom(session, backup.spec.statefulSet, position);
  // A quota may have room for only one loader pod.
  await removeAllBut(session, record.copy, { keepsPod: false });
  await createClaims(session, planned, volumes);
  const run = await mount(session, { ...planned, pieces: [] }, volumes);
  const steps = stepsOf(run).loading.filter((step) => LOADING_STEPS.includes(step.name));
  let copy: Copy = { ...volumes, format: formatOf(backup), seededFrom: position.holdsUntil, position };
  await whileReading(context, planned.stored, async () => {
    await runSteps(run, steps);
    for (const leg of route.legs) copy = await replayLeg(run, copy, leg, onLeg(how, route, leg));
  });
  await keepIfLed(session, planned, record.copy);
  await session.save({ phase: 'following', copy, workload: backup.spec.statefulSet });
  await removeAllBut(session, copy);
  return copy;
}

const noLog = ({ address }: StoredBackup): OperationError =>
  new OperationError(`no log can continue ${address}, which has the latest data in the store`);

async function usableCopy(session: StoreSession): Promise<Copy | undefined> {
  const { copy } = session.record;
  return copy !== undefined && !isSpoiled(copy) && (await hasVolumes(session, copy)) ? copy : undefined;
}

/** The route to take, and the copy to take it with. Without a copy, the backup has to be loaded. */
async function choose(session: StoreSession, base: StoredBackup, takeovers: readonly Takeover[], maySeed: boolean) {
  const { backup, address } = base;
  const { statefulSet } = backup.spec;
  const fresh = async (): Promise<Route | undefined> =>
    maySeed && backup.status.log !== undefined
      ? routeFrom(session, statefulSet, positionOf(base), takeovers)
      : undefined;
  const copy = await usableCopy(session);
  if (copy === undefined) {
    if (!maySeed) throw new OperationError('the standby has no usable data yet');
    await session.save({ obstacle: { reason: 'Seeding', message: `it is being loaded from ${address}` } });
    const route = await fresh();
    if (route === undefined) throw noLog(base);
    return { route, obstacle: route.obstacle };
  }
  const judge = async () => {
    const route = await routeFrom(session, session.record.workload ?? statefulSet, copy.position, takeovers);
    const facts = { base: backup, takeovers, copy, route };
    return { route, facts, obstacle: obstacleOf(facts) };
  };
  const first = await judge();
  const other = first.obstacle && (await fresh());
  // A piece that has arrived in between must not count only for the backup.
  const { route, facts, obstacle } = other === undefined ? first : await judge();
  if (obstacle === undefined) return { copy, route, obstacle };
  await session.save({ obstacle });
  if (other !== undefined && isWorthSeeding(facts, obstacle, other)) return { route: other, obstacle: other.obstacle };
  // The manifests of another database cannot run this one's files.
  const canGoOn = obstacle.reason !== 'SourceChanged' && !copy.isSealed;
  return { copy, route: canGoOn ? route : { legs: [], end: copy.position }, obstacle };
}

/** @throws OperationError if the standby has no data afterwards, or its log could not be replayed */
export async function catchUp(session: StoreSession, base: StoredBackup, how: CatchUp): Promise<Standing> {
  const { context, store, namespace } = session;
  // A standby that could not be promoted must never be called current, and no source may stop for it.
  await checkCanClaim(store);
  const takeovers = await takeoversIn(store, base.backup.spec.statefulSet);
  const chosen = await choose(session, base, takeovers, how.maySeed);
  const { route } = chosen;
  if (base.backup.status.log === undefined) throw noLog(base);
  const last = piecesOf(route).find(({ name }) => name === route.end.entry);
  const planned = await plannedRun(context, session, base, last ? [last] : await lastPieceAt(session, route.end));
  const { set } = planned.target;
  for (const each of [set, await liveVersionOf(context, namespace, set)])
    if (each !== null) await addPlaceholders(context, namespace, each);
  const copy = await (chosen.copy
    ? follow(session, planned, chosen.copy, route, how)
    : seed(session, planned, route, how));
  const obstacle = obstacleOf({
    base: base.backup,
    takeovers,
    copy,
    route: { legs: [], end: copy.position, obstacle: copy.isSealed ? chosen.obstacle : route.obstacle },
  });
  await session.save({ obstacle });
  return { copy, planned, takeovers, obstacle };
}
