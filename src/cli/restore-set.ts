import { randomBytes } from 'node:crypto';
import { isReady } from '../api/shared/pod-state.ts';
import { systemClock } from '../base/clock.ts';
import { humanDuration, parseTime, rfc3339Micro } from '../base/time.ts';
import { NAMESPACES, PODS, STATEFUL_SETS } from '../client/resources.ts';
import { firstMember } from '../operations/backup/index.ts';
import { storeOf } from '../operations/backup/stores/index.ts';
import type { MemberFacts } from '../operations/data/index.ts';
import { askLeader } from './ask-leader.ts';
import { runnerIn, sink } from './backups/in-member.ts';
import { KeptBackup } from './backups/kept.ts';
import { logAfter } from './backups/kept-log.ts';
import { type Found, load } from './backups/load.ts';
import { piecesOfLog } from './backups/log-pieces.ts';
import { applyPolicy, checkPlace, checkSetAside, prepare, takeAway, unload } from './backups/place.ts';
import { Records } from './backups/records.ts';
import { type Task, taskOf } from './backups/task.ts';
import { until, untilInterrupted } from './backups/until.ts';
import { UserError } from './output.ts';
import { type ReachOptions, reach } from './reach.ts';

export interface RestoreOptions extends ReachOptions {
  readonly namespace?: string;
  readonly test?: boolean;
  readonly testIn?: string;
  readonly keyFile?: string;
  /** RFC 3339, UTC: nothing of after it. */
  readonly at?: string;
  readonly storageClass?: string;
  readonly sourceIsGone?: boolean;
}

interface Measured {
  /** From the order to the first answer. */
  readonly rtoSeconds: number;
  /** From `holdsUntil` to the order, or to the moment that was asked for. */
  readonly rpoSeconds: number;
  /** All that was acknowledged by then is in the restored data. */
  readonly holdsUntil: string;
  /** What in them shows it: a time, a position that the source had by then, or nothing. */
  readonly rpoFrom: 'time' | 'position' | 'description';
  readonly logPieces: number;
  /** By a test. */
  readonly bytesRead?: number;
}

interface Restored extends Measured {
  readonly path: string;
  readonly namespace: string;
  readonly startedAt: string;
  /** `rtoSeconds`, rounded. */
  readonly seconds: number;
  readonly text: string;
}

/** Recovery of a large database takes its time. */
const READY_MS = 60 * 60_000;

/** Restores, and takes a test away again whatever became of it. */
export async function restoreFrom(
  address: string,
  options: RestoreOptions,
  warn: (text: string) => void,
): Promise<Restored> {
  // The order is the start of this process, which monotonic time counts from.
  const startedAt = rfc3339Micro(performance.timeOrigin);
  const { at, keyFile, testIn, storageClass, sourceIsGone = false } = options;
  const kept = await KeptBackup.open(address, keyFile, at);
  const { metadata, spec } = kept.backup;
  const { client, connection } = await reach(options);
  const test = options.test === true || testIn !== undefined;
  const namespace = !test
    ? (options.namespace ?? metadata.namespace)
    : (testIn ?? `restore-test-${randomBytes(4).toString('hex')}`);
  const records = new Records(client, warn);
  const order = { statefulSet: spec.statefulSet, backup: metadata.name, path: kept.address, test, ...(at && { at }) };
  const record = (status: object): Promise<void> =>
    records.restored(test ? metadata.namespace : namespace, order, { startedAt, ...status });
  try {
    const isNamed = kept.address === kept.store.address((await storeOf(address)).name);
    const isAlone = isNamed && at === undefined;
    const pieces = isAlone ? [] : await logAfter(kept, keyFile, at);
    if (isAlone && (await piecesOfLog(kept.store, kept.backup)).length > 0)
      warn('the log in the store is not replayed on a backup that is named: leave out its time, or add --at');
    // A copy that is damaged must not become a database.
    for (const each of [kept, ...pieces]) await each.check();
    const task = await taskOf(
      { client, connection, namespace, kept, test, warn },
      { sourceIsGone, storageClass, withLog: pieces.length > 0 },
    );
    if (testIn !== undefined) await checkSetAside(client, testIn);
    await checkPlace(task);
    const measured = await untilInterrupted(restore(task, pieces, startedAt, at)).finally(async () => {
      if (testIn !== undefined) return takeAway(task);
      // Also after a failure: a set that is applied later would start on half of the data.
      await unload(task);
      // With all that was made in it; nothing else has this name.
      if (test) await client.delete(NAMESPACES, namespace).catch(() => null);
    });
    const seconds = Math.round(measured.rtoSeconds);
    if (test) await records.update(kept.backup, (await kept.verified(seconds)).status);
    await record({ phase: 'Succeeded', ...measured });
    return {
      path: kept.address,
      namespace,
      startedAt,
      ...measured,
      seconds,
      text: textOf(task, measured, startedAt, at),
    };
  } catch (error) {
    await record({ phase: 'Failed', message: (error as Error).message });
    throw error;
  } finally {
    client.close();
  }
}

async function restore(task: Task, pieces: readonly KeptBackup[], startedAt: string, at?: string): Promise<Measured> {
  const { client, namespace, set, test, warn } = task;
  await prepare(task);
  const found = await load(task, pieces, at);
  if (!test) task.scratch.clear();
  const sets = { ...STATEFUL_SETS, namespace };
  await client.create(sets, { ...set, spec: { ...set.spec, replicas: 1 } });
  const facts = await firstAnswer(task);
  const rtoSeconds = Math.round(systemClock.monotonic()) / 1000;
  const held = heldBy(task, facts, found, pieces.length > 0 ? at : undefined);
  const rpoSeconds = Math.max(0, parseTime(at ?? startedAt) - parseTime(held.holdsUntil)) / 1000;
  const measured = { rtoSeconds, rpoSeconds, ...held, logPieces: pieces.length };
  if (test) return { ...measured, bytesRead: await readAll(task) };
  for (const note of found.notes ?? []) warn(note);
  const { replicas = 1 } = set.spec;
  if (replicas > 1) await client.patch(sets, set.metadata.name ?? '', 'merge', { spec: { replicas } });
  await applyPolicy(task);
  return measured;
}

/** `reached`: the moment at which recovery met a later commit, and stopped. */
function heldBy(
  { namespace, set, kept }: Task,
  { received }: MemberFacts,
  found: Found,
  reached?: string,
): Pick<Measured, 'holdsUntil' | 'rpoFrom'> {
  const { position, holdsUntil } = kept.backup.status;
  const least = Math.max(position ?? 0, found.position ?? 0);
  if ((received ?? 0) < least)
    throw new UserError(`${namespace}/${firstMember(set)} has data until ${received}, and the backup has ${least}`);
  if (!Number.isNaN(parseTime(found.time))) return { holdsUntil: reached ?? found.time!, rpoFrom: 'time' };
  return { holdsUntil, rpoFrom: least > 0 ? 'position' : 'description' };
}

function textOf(
  { namespace, set, test }: Task,
  { rtoSeconds, rpoSeconds, holdsUntil, bytesRead }: Measured,
  startedAt: string,
  at?: string,
): string {
  const before = at === undefined || at === holdsUntil ? '' : `${humanDuration(rpoSeconds * 1000)} before ${at} and `;
  const age = humanDuration(Math.max(0, parseTime(startedAt) - parseTime(holdsUntil)));
  const holds = `all data until ${holdsUntil}, ${before}${age} ago when the restore began${at === undefined ? ' (RPO)' : ''}`;
  const answered = `answered after ${Math.round(rtoSeconds)} s (RTO)`;
  return test
    ? `verified: it ${answered}, and ${bytesRead} bytes were read: ${holds}`
    : `${namespace}/${set.metadata.name} ${answered}, with ${holds}`;
}

async function firstAnswer({ client, connection, namespace, set, profile, kept }: Task): Promise<MemberFacts> {
  let facts: MemberFacts | undefined;
  await until(`${namespace}/${firstMember(set)} answers`, READY_MS, async () => {
    if (!isReady(await client.get({ ...PODS, namespace }, firstMember(set)))) return false;
    facts = (await askLeader(client, connection, { namespace, name: set.metadata.name ?? '' }, profile)).leader.facts;
    // What manages a database knows its role before it runs; a position takes a query.
    return facts.received !== null || kept.backup.status.position === null;
  });
  return facts!;
}

async function readAll({ connection, set, profile }: Task): Promise<number> {
  let bytes = 0;
  const output = sink((chunk) => {
    bytes += chunk.length;
  });
  await runnerIn(
    connection,
    set,
    profile,
    firstMember(set),
  )(profile.backup!.read, { output }).catch((error: Error) => {
    throw new UserError(`the restored data could not be read: ${error.message}`);
  });
  return bytes;
}
