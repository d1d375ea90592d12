// Makes a move of slots destroy last. The source keeps a copy of a batch's keys until the target's shard has them on disk.

import type { Session } from '../../driver.ts';
import { cluster as why } from '../reasons.ts';
import { firstSlots } from './batch.ts';
import { addressOf, movingKeys, run, survey } from './client.ts';
import { masterOf, type Node, owns } from './nodes.ts';
import { type Move, shardOf, type UnfinishedSlot } from './plan.ts';
import { whyMigrating, whyNotServed } from './verdicts.ts';

type Settle = Extract<Move, { readonly kind: 'settle' }>;

/** An older copy would bring back too many keys that clients have deleted since, so a person decides. */
const MAX_AGE_SECONDS = 3600;
const MAX_REQUERIES = 10;
const KEYS_PER_CALL = { most: 1000, bytes: 8 * 2 ** 20 };

/** After a failover or restart, only one end may know that the slot was moving. */
function unfinishedSlot(from: Node | undefined, to: Node | undefined): UnfinishedSlot | undefined {
  if (from === undefined || to === undefined) return undefined;
  const slot = [...from.open, ...to.open].find((each) => owns(from, each) && !owns(to, each));
  return slot === undefined ? undefined : { slot, from, to };
}

/**
 * Moves the rest of a slot. `--cluster fix` would give it to the end with more keys before it moves any, which hides
 * the others from clients, and would stop at a key that a timed-out MIGRATE has left on both.
 */
export async function finishSlot(session: Session, { slot, from, to }: UnfinishedSlot): Promise<void> {
  const setSlot = (node: Node, state: string, { id }: Node) =>
    run(session, node, 'CLUSTER', 'SETSLOT', `${slot}`, state, id);
  // A node ignores gossip about a slot that it imports. After the source's failover, it would stay down without this.
  await setSlot(to, 'NODE', from);
  await setSlot(to, 'IMPORTING', from);
  await setSlot(from, 'MIGRATING', to);
  const affordable = Math.floor((KEYS_PER_CALL.bytes * from.keys) / Math.max(1, from.dataBytes));
  const count = Math.max(1, Math.min(KEYS_PER_CALL.most, affordable));
  await movingKeys(session, from, 'move-rest', `${slot}`, addressOf(session, to), `${count}`);
  await setSlot(to, 'NODE', to);
  await setSlot(from, 'NODE', to);
}

/** What must happen to a kept copy before anything else moves. Undefined if there is none. */
export function nextToSettle(nodes: readonly Node[]): Move | undefined {
  const holder = nodes.find(({ movingKeys }) => movingKeys !== undefined);
  if (holder?.movingKeys === undefined) return undefined;
  const { targetId, replicaIds, runId, ageSeconds, path } = holder.movingKeys;
  const migrating = nodes.filter(({ masterId }) => masterId === null).map(whyMigrating);
  const open = migrating.find((each) => each !== undefined);
  const target = nodes.find(({ id }) => id === targetId);
  const source = masterOf(holder, nodes);
  const successor = nodes.find(({ id, slots }) => replicaIds.includes(id) && slots > 0);
  const receiver = successor ?? (target && masterOf(target, nodes));
  if (open !== undefined) return { kind: 'fix', why: open, unfinished: unfinishedSlot(source, receiver) };
  const unserved = whyNotServed(nodes);
  if (unserved !== undefined) return { kind: 'wait', why: unserved };
  const isIntact = target !== undefined && target.runId === runId && target.masterId === null;
  if (isIntact) return { kind: 'settle', holder, shards: [target], why: why.SavingMovedKeys({}) };
  if (ageSeconds > MAX_AGE_SECONDS)
    return { kind: 'blocked', why: why.MovedKeysOutdated({ member: holder.name, path }) };
  // Slots move in ascending order, so only the source's first remaining slot can have lost keys.
  const [, untouched = 'none'] = source === undefined ? [] : firstSlots(source, 2);
  const shards = nodes.filter(({ slots }) => slots > 0);
  return { kind: 'settle', holder, shards, putBackBefore: `${untouched}`, why: why.PuttingKeysBack({}) };
}

export function keepKeys(session: Session, from: Node, to: Node, slots: number): Promise<string> {
  const shard = [to, ...to.view.filter(({ masterId }) => masterId === to.id)].map(({ id }) => id);
  return movingKeys(session, from, 'keep', `${shard.join()} ${to.runId}`, ...firstSlots(from, slots).map(String));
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
