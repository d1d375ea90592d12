// Makes a move of slots destroy last. The source keeps a copy of a batch's keys until the target's shard has them on disk.

import type { Session } from '../../driver.ts';
import { cluster as why } from '../reasons.ts';
import { firstSlots } from './batch.ts';
import { type Census, missingSince, takeCensus } from './census.ts';
import { movingKeys, survey } from './client.ts';
import { type MovingKeys, masterOf, type Node } from './nodes.ts';
import { type Move, shardOf } from './plan.ts';
import { repairBetween, reunion } from './repair.ts';
import { whyMigrating, whyNotServed } from './verdicts.ts';

type Settle = Extract<Move, { readonly kind: 'settle' }>;

/** An older copy would bring back too many keys that clients have deleted since, so a person decides. */
const MAX_AGE_SECONDS = 3600;
const MAX_REQUERIES = 10;

function nextForCopy(holder: Node, copy: MovingKeys, nodes: readonly Node[]): Move {
  const { targetId, replicaIds, runId, sourceRunId, ageSeconds, missing, isWanted, path } = copy;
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
  const isTargetIntact = target !== undefined && target.runId === runId && target.masterId === null;
  const isSourceIntact = holder.runId === sourceRunId && (source === holder || isDissolved);
  if (isTargetIntact && isSourceIntact && !isWanted)
    return { kind: 'settle', holder, shards: [target], why: why.SavingMovedKeys({}) };
  if (ageSeconds > MAX_AGE_SECONDS && !isWanted)
    return { kind: 'blocked', why: why.MovedKeysOutdated({ member: holder.name, path }) };
  // Slots move in ascending order, so only the source's first remaining slot can have lost keys.
  const [, untouched = 'none'] = source === undefined ? [] : firstSlots(source, 2);
  const shards = nodes.filter(({ slots }) => slots > 0);
  return { kind: 'settle', holder, shards, putBackBefore: `${untouched}`, why: why.PuttingKeysBack({}) };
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
  await movingKeys(session, from, 'keep', `${shard.join()} ${to.runId} ${from.runId}`, census, ...slots.map(String));
}

/** Counts the keys of a batch whose ends have both run all the time. A shortfall is recorded beside the copy. */
async function isComplete(session: Session, holder: Node, target: Node): Promise<boolean> {
  const printed = await movingKeys(session, holder, 'census');
  const before: Census = JSON.parse(/^census:(.*)/m.exec(printed)?.[1] ?? '');
  const missing = await missingSince(session, before, holder, target);
  if (missing > 0) await movingKeys(session, holder, 'record-missing', `${missing}`);
  return missing === 0;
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
export async function settle(session: Session, { holder, shards, putBackBefore }: Settle): Promise<void> {
  if (putBackBefore !== undefined) await movingKeys(session, holder, 'put-back', putBackBefore);
  else if (!(await isComplete(session, holder, shards[0]!))) return;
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
  await Promise.all(
    masters.flatMap((master) => shardOf(master, nodes)).map((node) => movingKeys(session, node, 'persist')),
  );
  if (areReplicated(masters, (await survey(session)).nodes)) await movingKeys(session, holder, 'discard');
}
