// Makes a move of slots destroy last. The source keeps a copy of a batch's keys until the target's shard has them on disk.

import type { Session } from '../../driver.ts';
import { cluster as why } from '../reasons.ts';
import { sumOf } from './batch.ts';
import { type Census, missingSince, type Removals, removalsSince, slotsOf, takeCensus } from './census.ts';
import { movingKeys, survey } from './client.ts';
import { doubtfulSlots, onMarkers } from './markers.ts';
import { type MovingKeys, masterOf, type Node, owns } from './nodes.ts';
import { type Move, type Recovery, shardOf } from './plan.ts';
import { repairBetween, reunion } from './repair.ts';
import { whyMigrating, whyNotServed } from './verdicts.ts';

type Settle = Extract<Move, { readonly kind: 'settle' }>;

/** After so long, the database may have done without the keys of a copy, so a person decides. */
const MAX_AGE_SECONDS = 3600;
const MAX_REQUERIES = 10;

function nextForCopy(holder: Node, copy: MovingKeys, nodes: readonly Node[]): Move {
  const { targetId, replicaIds, runId, sourceRunId, ageSeconds, missing, doubtful, isWanted, path } = copy;
  const migrating = nodes.filter(({ masterId }) => masterId === null).map(whyMigrating);
  const open = migrating.find((each) => each !== undefined);
  const target = nodes.find(({ id }) => id === targetId);
  const successor = nodes.find(({ id, slots }) => replicaIds.includes(id) && slots > 0);
  const receiver = successor ?? (target && masterOf(target, nodes));
  // A master that has given away its last slot becomes a replica of the receiver.
  const isDissolved = receiver !== undefined && holder.masterId === receiver.id;
  const source = isDissolved ? undefined : masterOf(holder, nodes);
  const repair = receiver && repairBetween(source ?? holder, receiver, nodes);
  const unserved = whyNotServed(nodes);
  const damage = open ?? (repair && unserved);
  if (damage !== undefined) return { kind: 'fix', why: damage, repair };
  if (unserved !== undefined) return { kind: 'wait', why: unserved };
  const remnant = target && successor && reunion(target, successor);
  if (remnant !== undefined)
    return { kind: 'fix', why: why.ShardSplit({ member: remnant.from.name }), repair: remnant };
  if (missing > 0 && !isWanted)
    return { kind: 'blocked', why: why.MovedKeysMissing({ missing, member: holder.name, path }) };
  if (doubtful > 0 && !isWanted)
    return { kind: 'blocked', why: why.MovedKeysInDoubt({ absent: doubtful, member: holder.name, path }) };
  const isTargetIntact = target !== undefined && target.runId === runId && target.masterId === null;
  const isSourceIntact = holder.runId === sourceRunId && (source === holder || isDissolved);
  if (isTargetIntact && isSourceIntact && !isWanted)
    return { kind: 'settle', holder, shards: [target], why: why.SavingMovedKeys({}) };
  if (ageSeconds > MAX_AGE_SECONDS && !isWanted)
    return { kind: 'blocked', why: why.MovedKeysOutdated({ member: holder.name, path }) };
  const shards = nodes.filter(({ slots }) => slots > 0);
  const reason = isWanted ? why.PuttingKeysBack({}) : why.CheckingMovedKeys({});
  return { kind: 'settle', holder, shards, recovery: { source, target }, why: reason };
}

/** What must happen to a kept copy before anything else moves. Undefined if there is none. */
export function nextToSettle(nodes: readonly Node[]): Move | undefined {
  // A source that was failed over and its successor can each have one.
  const moves = nodes.flatMap((node) => (node.movingKeys ? nextForCopy(node, node.movingKeys, nodes) : []));
  return moves.find((move) => move.kind === 'fix' && move.repair !== undefined) ?? moves[0];
}

export async function keepKeys(session: Session, from: Node, to: Node, slots: readonly number[]): Promise<void> {
  const shard = [to, ...to.view.filter(({ masterId }) => masterId === to.id)].map(({ id }) => id);
  const census = JSON.stringify(await takeCensus(session, from, to, slots));
  await movingKeys(
    session,
    from,
    'keep',
    `${shard.join()} ${to.runId} ${from.runId}`,
    census,
    ...slots.toSorted((a, b) => a - b).map(String),
  );
}

/** Counts the keys of a batch whose ends have both run all the time. A shortfall is recorded beside the copy. */
async function isComplete(session: Session, census: Census, holder: Node, target: Node): Promise<boolean> {
  const missing = await missingSince(session, census, holder, target);
  if (missing > 0) await movingKeys(session, holder, 'record', 'missing', `${missing}`);
  return missing === 0;
}

/** The statistics of a replica include its master's moves and expirations, so an end that is one now is unknown. */
async function removalsAtEnds(
  session: Session,
  census: Census,
  holder: Node,
  target: Node | undefined,
): Promise<readonly (Removals | undefined)[]> {
  const { sourceRunId, runId } = holder.movingKeys!;
  return Promise.all([
    holder.masterId === null ? removalsSince(session, census.source, holder, sourceRunId) : undefined,
    target?.masterId === null ? removalsSince(session, census.target, target, runId) : undefined,
  ]);
}

/** Puts back the keys that a failure has lost. Returns false if that could revive deleted ones, and records it. */
async function recover(session: Session, census: Census, holder: Node, { source, target }: Recovery): Promise<boolean> {
  const { missing, isWanted } = holder.movingKeys!;
  const slots = slotsOf(census);
  const [, atTarget] = await removalsAtEnds(session, census, holder, target);
  // An eviction takes keys from any slot, and may leave the markers.
  const trustsMarkers = missing === 0 && (atTarget?.evicted ?? 0) === 0;
  const marked = trustsMarkers ? await onMarkers(session, holder, 'markers', census.batch, slots) : [];
  const doubtful = doubtfulSlots(slots, new Set(marked), (slot) => source === undefined || !owns(source, slot));
  const range = [`${doubtful[0]}`, `${slots.find((slot) => slot > doubtful.at(-1)!) ?? 'none'}`];
  if (!isWanted) {
    const printed = await movingKeys(session, holder, 'count-absent', ...range);
    const absent = sumOf([...printed.matchAll(/^absent:(\d+)/gm)].map(([, count]) => Number(count)));
    if (absent === 0) return true;
    const known = (await removalsAtEnds(session, census, holder, target)).filter((each) => each !== undefined);
    const mayBeDeleted = known.length === 0 || known.some(({ calls, flushes }) => calls + flushes > 0);
    if (mayBeDeleted) {
      await movingKeys(session, holder, 'record', 'doubtful', `${absent}`);
      return false;
    }
  }
  await movingKeys(session, holder, 'put-back', ...range);
  return true;
}

/** Whether each of `masters` still runs as it did, and all its replicas have received what it had then. */
export function areReplicated(masters: readonly Node[], nodes: readonly Node[]): boolean {
  return masters.every(({ id, runId, offset, view }) => {
    const now = nodes.find((each) => each.id === id);
    const replicas = view
      .filter(({ masterId }) => masterId === id)
      .map((entry) => nodes.find(({ id }) => id === entry.id));
    const hasAll = (replica: Node | undefined): boolean =>
      replica?.masterId === id && replica.linkUp && replica.offset >= offset;
    return now?.masterId === null && now.runId === runId && replicas.every(hasAll);
  });
}

/** Deletes the copy once the keys are safe. If that cannot be seen yet, the next step tries again. */
export async function settle(session: Session, { holder, shards, recovery }: Settle): Promise<void> {
  const printed = await movingKeys(session, holder, 'census');
  const census: Census = JSON.parse(/^census:(.*)/m.exec(printed)?.[1] ?? '');
  const hasAllKeys = recovery
    ? await recover(session, census, holder, recovery)
    : await isComplete(session, census, holder, shards[0]!);
  if (!hasAllKeys) return;
  let { nodes } = await survey(session);
  // The offsets must include the keys that were put back. The run IDs must be from before that.
  const masters = shards.map((master) => ({
    ...master,
    offset: nodes.find(({ id }) => id === master.id)?.offset ?? Infinity,
  }));
  for (let repeat = 0; !areReplicated(masters, nodes); repeat++) {
    if (repeat === MAX_REQUERIES) return;
    await session.pause();
    ({ nodes } = await survey(session));
  }
  // Otherwise the source could load the moved keys again, long after their copy has gone.
  const saving = nodes.filter(({ id }) => id === holder.id).concat(masters.flatMap((master) => shardOf(master, nodes)));
  const members = new Map(saving.map((node) => [node.id, node]));
  await Promise.all([...members.values()].map((node) => movingKeys(session, node, 'persist')));
  if (!areReplicated(masters, (await survey(session)).nodes)) return;
  await movingKeys(session, holder, 'discard');
  await onMarkers(session, holder, 'unmark', census.batch, slotsOf(census));
}
