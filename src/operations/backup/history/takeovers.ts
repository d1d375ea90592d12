// Each history has one writer. A recovery records in the store that it has taken over from its source, which then backs
// up no more and wins no restore. A record is never rewritten. Where the store can enforce it, a create-only claim comes
// first, so that each generation has one heir.

import { parsedObject } from '../../../base/json.ts';
import { parseTime, rfc3339 } from '../../../base/time.ts';
import type { RunReport } from '../../base/backup-schedule.ts';
import { OperationError } from '../../base/context.ts';
import type { LogPlace } from '../../databases/log/span.ts';
import { unlessDenied } from '../access.ts';
import { backupsIn } from '../catalog.ts';
import { readText } from '../documents.ts';
import type { Backup } from '../format.ts';
import type { SetOfLog } from '../log-pieces.ts';
import { byAge } from '../retention.ts';
import { type BackupStore, DESCRIPTION, type Listing, presentOf } from '../stores/store.ts';

export interface Takeover {
  /** Orders the takeovers without a clock. */
  readonly generation: number;
  /** The UIDs of the workload that was replaced, and of the one that replaced it. */
  readonly from: string;
  readonly by: string;
  readonly time: string;
  /** Set if a standby was promoted. The replaced database is then held. */
  readonly fork?: Fork | undefined;
}

/** The place in the log of the workload `uid` up to which a promoted standby has its writes. */
interface Fork extends LogPlace {
  readonly uid: string;
  readonly holdsUntil: string;
}

export type Claim = Omit<Takeover, 'generation'>;

/** Another database has taken over from this one. */
export class Replaced extends OperationError {
  /** For the report of a Job. Set if this very workload is to be held. */
  readonly replaced: RunReport['replaced'];

  constructor(message: string, replaced?: RunReport['replaced']) {
    super(message);
    this.replaced = replaced;
  }
}

const prefixOf = (statefulSet: string): string => `takeover.${statefulSet}.`;
const REST = /^(\d+)\.from-([\w-]+)\.by-([\w-]+)\.at-(\d{1,11})$/;

const CLAIM = /^(\d+)\.claim$/;
/** A claim that is lost this often in a row is not being listed. */
const CLAIM_ATTEMPTS = 10;

async function claimsAmong(store: BackupStore, prefix: string, names: readonly string[]): Promise<readonly Takeover[]> {
  const read = async (name: string): Promise<readonly Takeover[]> => {
    const [, generation] = CLAIM.exec(name.slice(prefix.length)) ?? [];
    if (generation === undefined) return [];
    const text = await readText(store.read(name, DESCRIPTION)).catch(unlessDenied(undefined));
    if (text === undefined) return [];
    const claim = parsedObject<Claim>(text);
    if (!claim?.from || !claim.by) throw new OperationError(`${store.address(name)} is damaged`);
    return [{ ...(claim as Claim), generation: Number(generation) }];
  };
  return (await Promise.all(names.map(read))).flat();
}

/** The takeovers among the workloads with this name, oldest first. Write-only credentials see none. */
export async function takeoversIn(store: BackupStore, statefulSet: string): Promise<readonly Takeover[]> {
  const prefix = prefixOf(statefulSet);
  const listing = await store.list(prefix).catch(unlessDenied<Listing>(new Map()));
  // A view of the past has the records that were deleted since, but not the later ones.
  const later: Listing = (await store.present?.list(prefix)) ?? new Map();
  const claims = await claimsAmong(presentOf(store), prefix, [...(store.present ? later : listing).keys()]);
  const isClaimed = ({ generation, from, by }: Takeover): boolean =>
    claims.some((each) => each.generation === generation && each.from === from && each.by === by);
  const all = [...new Map([...listing, ...later]).keys()].flatMap((name) => {
    const [, generation, from, by, seconds] = REST.exec(name.slice(prefix.length)) ?? [];
    return from && by ? { generation: Number(generation), from, by, time: rfc3339(Number(seconds) * 1000) } : [];
  });
  return settled([...claims, ...all.filter((each) => !isClaimed(each))]);
}

/** The takeover by which this workload lost its history, unless it has taken it back. */
export function replacementOf(takeovers: readonly Takeover[], uid: string | undefined): Takeover | undefined {
  const last = takeovers.findLast(({ from, by }) => from === uid || by === uid);
  return last?.from === uid ? last : undefined;
}

/** Whether the workload `uid` is `ancestor`, or has all of its data through promotions. */
export function descendsFrom(takeovers: readonly Takeover[], uid: string, ancestor: string | undefined): boolean {
  const parent = takeovers.find(({ by, fork }) => by === uid && fork !== undefined)?.fork?.uid;
  return uid === ancestor || (parent !== undefined && descendsFrom(takeovers, parent, ancestor));
}

/** These workloads, and all that took over from them or lost to them. One of those may have no backup yet. */
function withRelated(takeovers: readonly Takeover[], uids: readonly string[]): readonly string[] {
  const related = new Set(uids);
  for (const uid of related)
    for (const { from, by } of takeovers) if (from === uid || by === uid) related.add(from).add(by);
  return [...related];
}

const inOrder = (a: Takeover, b: Takeover): number =>
  a.generation - b.generation || parseTime(a.time) - parseTime(b.time) || Number(a.by > b.by) - Number(a.by < b.by);

/**
 * Recoveries that overlap do not see each other's records. Every reader puts them in the same order, and adds the
 * records that each heir would have written if it had come after the earlier ones.
 */
function settled(recorded: readonly Takeover[]): readonly Takeover[] {
  const sorted = recorded.toSorted(inOrder);
  const all: Takeover[] = [];
  for (const [index, takeover] of sorted.entries()) {
    all.push(takeover);
    const next = sorted[index + 1];
    const hasMoreRecords = next !== undefined && inOrder(takeover, next) === 0;
    if (hasMoreRecords) continue;
    const isRival = (uid: string): boolean => uid !== takeover.by && replacementOf(all, uid) === undefined;
    for (const from of withRelated(all, [takeover.by]).filter(isRival)) all.push({ ...takeover, from });
  }
  return all;
}

export const generationOf = (takeovers: readonly Takeover[]): number => takeovers.at(-1)?.generation ?? 0;

const tryClaim = async (store: BackupStore, statefulSet: string, { generation, ...claim }: Takeover) =>
  store.createOnce?.(`${prefixOf(statefulSet)}${generation}.claim`, `${JSON.stringify(claim)}\n`);

/** All of a record is in its name, for those that may only list the store. */
async function record(store: BackupStore, statefulSet: string, { generation, from, by, time }: Takeover) {
  const seconds = Math.floor(parseTime(time) / 1000);
  const draft = await store.begin(`${prefixOf(statefulSet)}${generation}.from-${from}.by-${by}.at-${seconds}`);
  await draft.finish('# Perdure reads the name of this entry to know which database may back up here.\n');
}

const contested = (store: BackupStore): OperationError =>
  new OperationError(`no generation could be claimed in ${store.address('')}. Try again`);

/** Makes `heir` the only writer among itself and the workloads of these backups. Repeating it writes nothing. */
export async function takeOver(
  store: BackupStore,
  { statefulSet, uid: by = '' }: SetOfLog,
  others: readonly Backup[],
  now: number,
): Promise<void> {
  for (let attempt = 0; attempt < CLAIM_ATTEMPTS; attempt++) {
    const takeovers = await takeoversIn(store, statefulSet);
    const isTakenBack = replacementOf(takeovers, by) !== undefined;
    const all = withRelated(takeovers, [by, ...others.flatMap(({ spec }) => spec.uid ?? [])])
      .filter((from) => from !== by && (isTakenBack || replacementOf(takeovers, from) === undefined))
      .map((from) => ({ generation: generationOf(takeovers) + 1, from, by, time: rfc3339(now) }));
    if (all.length > 0 && (await tryClaim(store, statefulSet, all[0]!)) === false) continue;
    for (const each of all) await record(store, statefulSet, each);
    return;
  }
  throw contested(store);
}

const NO_CONDITIONS =
  'does not refuse to overwrite an object on request (a conditional write), so it cannot keep two clusters from both taking over';

/** Call it before anything is stopped or changed for a claim. @throws OperationError if `claimAfter` could not decide */
export async function checkCanClaim(store: BackupStore): Promise<void> {
  if (store.enforcesConditions === undefined)
    throw new OperationError('a standby needs a store in S3, Azure Blob or GCS, which both clusters can reach');
  if (!(await store.enforcesConditions())) throw new OperationError(`${store.address('')} ${NO_CONDITIONS}`);
}

/**
 * Lets one of several rivals lead. They have all seen the generation `since`, and the first claim after it that concerns
 * one of the two workloads wins. Returns that claim, which may be an earlier attempt of this one.
 * @throws OperationError if the store cannot decide
 */
export async function claimAfter(
  store: BackupStore,
  statefulSet: string,
  since: number,
  claim: Claim,
): Promise<Takeover> {
  const concerned = [claim.from, claim.by];
  for (let attempt = 0; attempt < CLAIM_ATTEMPTS; attempt++) {
    const takeovers = await takeoversIn(store, statefulSet);
    const earlier = takeovers.find(
      ({ generation, from, by }) => generation > since && (concerned.includes(from) || concerned.includes(by)),
    );
    if (earlier !== undefined) return earlier;
    const own = { ...claim, generation: generationOf(takeovers) + 1 };
    const isWon = await tryClaim(store, statefulSet, own);
    if (isWon === undefined) throw new OperationError(`${store.address('')} ${NO_CONDITIONS}`);
    if (!isWon) continue;
    await record(store, statefulSet, own);
    return own;
  }
  throw contested(store);
}

/** Where a workload runs. */
interface Place {
  readonly namespace: string;
  readonly cluster: string | undefined;
  /** When it was created there. */
  readonly createdAt?: string | undefined;
}

/** The UID of the workload that last backed up from this place. */
async function lastWriterAt(
  store: BackupStore,
  statefulSet: string,
  { namespace, cluster }: Place,
): Promise<string | undefined> {
  const all = byAge((await backupsIn(store, statefulSet)).map(({ backup }) => backup));
  return all.find(({ metadata, spec }) => metadata.namespace === namespace && spec.cluster === cluster)?.spec.uid;
}

/**
 * A restore or reinstallation gives a replaced workload a new UID. With its `place`, it is still known to be replaced.
 * @throws OperationError if another database has taken over from this one
 */
export async function checkNotReplaced(
  store: BackupStore,
  { statefulSet, uid = '' }: SetOfLog,
  place?: Place,
): Promise<void> {
  const takeovers = await takeoversIn(store, statefulSet);
  const isNew = takeovers.length > 0 && !takeovers.some(({ from, by }) => from === uid || by === uid);
  const takeover = replacementOf(
    takeovers,
    isNew && place?.cluster ? await lastWriterAt(store, statefulSet, place) : uid,
  );
  // One that was created after the takeover is the user's choice, and is not held.
  const wasLeader = takeover?.from === uid || parseTime(place?.createdAt) <= parseTime(takeover?.time);
  if (takeover?.fork !== undefined && wasLeader)
    throw new Replaced(
      `a standby replaced this database at ${takeover.time}, with its writes until ${takeover.fork.holdsUntil}. Any later ones are only here. The operator stops it and keeps its volumes; without one, stop it yourself`,
      { uid, time: takeover.time, holdsUntil: takeover.fork.holdsUntil },
    );
  if (takeover !== undefined)
    throw new Replaced(
      `another database replaced this one in ${store.address('')} at ${takeover.time}. If your clients use the other, stop this one, after a backup to another store if it has writes that you need. If they use this one, run "perdure backup" on it once with --take-over`,
    );
}
