import { nameSuffix } from '../../../base/random.ts';
import { parseTime, rfc3339Micro } from '../../../base/time.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, OperationError } from '../../base/context.ts';
import { isMarked } from '../../custody/created.ts';
import { abandonedJournal, type JournalKey } from '../../custody/journal.ts';
import type { RestoreProgress } from '../../custody/record.ts';
import { hasBegunReplacing } from '../../custody/record.ts';
import { type Acceptance, accepts } from '../../custody/risks.ts';
import { newSetId } from '../../custody/swap/swap.ts';
import type { LogPlace } from '../../databases/log/span.ts';
import { type MoverOptions, PENDING_MS } from '../../movers/mover.ts';
import { firstMember } from '../../workload/workload.ts';
import { withManifestsAt } from '../history/manifests.ts';
import { logAfter } from '../stored-log.ts';
import type { Abandoned } from './abandoned.ts';
import { abandonedLoad, abandonedSwap, inheritedFrom } from './abandoned.ts';
import { checkFixedPasswords } from './access/fixed-passwords.ts';
import { laterManifests } from './access/latest.ts';
import { checkAskedFor } from './asked-for.ts';
import { commandOf } from './command.ts';
import { warnOfDeniedDns } from './dns.ts';
import { type BackupChoice, type FoundBackup, findBackup } from './find.ts';
import { canSwap, checkInPlace, withReplacedFields } from './in-place.ts';
import { accessFor } from './load-volumes.ts';
import { lastArchivedTerm } from './own-archive.ts';
import { checkPlace } from './place.ts';
import { checkRoom, checkRoomToOverwrite } from './room.ts';
import type { Query, Run } from './run.ts';
import {
  checkDependents,
  checkLogHasAllRows,
  checkOtherServers,
  checkReplicaData,
  warnOfSideEffects,
} from './side-effects.ts';
import { checkSpareVolumes } from './spare-volumes.ts';
import { planStaging, podAdapter } from './staging.ts';
import type { RestoreState } from './state.ts';
import { loadingSteps, type Step, startingSteps } from './steps.ts';
import { checkSetAside, type Target, type TargetOptions, targetOf } from './target.ts';

export interface RestoreOptions extends BackupChoice, TargetOptions, MoverOptions, Acceptance {
  /** Restores one member into a temporary namespace, checks it, and deletes it. */
  readonly test?: boolean | undefined;
  /** Like `test`, but in this existing namespace, which must have the label `perdure.dev/restore-test=true`. */
  readonly testIn?: string | undefined;
  /** First ships the rest of the source's log and measures the source there, so that the replay can be verified. */
  readonly measure?: boolean | undefined;
  /** If false, the manifests are those of the backup, and not the later ones in its log. */
  readonly logManifests?: boolean | undefined;
  readonly queries?: readonly Query[] | undefined;
  /**
   * If false, the restore neither compares the contents nor runs the database's verifiers. A restore test cannot turn
   * this off.
   */
  readonly verify?: boolean | undefined;
  /** With `inPlace`: saves the existing volumes to the store and overwrites them, instead of filling new ones. */
  readonly overwrite?: boolean | undefined;
  /**
   * An in-place restore keeps the old volumes, and also backs them up to the store. Set this to false to skip that
   * backup. If the old volumes cannot be kept and have to be overwritten, they are backed up regardless.
   */
  readonly safetyCopy?: boolean | undefined;
  /** The caller creates a BackupSchedule afterwards, so the restore does not warn that there is none. */
  readonly scheduleFollows?: boolean | undefined;
}

/** The backup that was asked for, and where it goes. */
export interface Request extends FoundBackup {
  readonly options: RestoreOptions;
  /**
   * Present if this request restores one of several workloads (parts) in a backup. `peers` holds the Kubernetes objects
   * of all parts. `isFirst` marks the part that creates a restore test's temporary namespace.
   */
  readonly part?: { readonly peers: readonly KubeObject[]; readonly isFirst: boolean } & Pick<Run, 'cluster'>;
  /** The Secrets that the parts before this one provide. */
  readonly earlierSecrets?: readonly KubeObject[];
  readonly namespace: string;
  readonly test: boolean;
  readonly startedAt: string;
  readonly undoes?: Run['undoes'];
  /** With `undoes`, the journal of the restore that has failed. */
  readonly failed?: Run['journal'] | undefined;
  /** The end of the piece at which the replay stops. */
  readonly lastPiece?: LogPlace | undefined;
  /** True in a dry run if the real one would first ship the rest of the log. */
  readonly savesLog?: boolean;
}

export interface Plan {
  readonly run: Omit<Run, 'journal'>;
  readonly state: RestoreState;
  readonly abandoned?: Abandoned;
  /** Undoes an abandoned swap of volumes. After that, the restore has to be planned again. */
  readonly undoSwap?: (() => Promise<void>) | undefined;
  readonly loading: readonly Step[];
  readonly starting: readonly Step[];
}

export const journalKey = ({ namespace, set, inPlace }: Target): JournalKey => ({
  operation: 'restore',
  namespace,
  workload: set.metadata.name ?? '',
  locksDatabase: inPlace,
});

export async function requestOf(context: Context, options: RestoreOptions): Promise<Request> {
  const { clock, random } = context;
  const startedAt = rfc3339Micro(clock.now());
  const test = options.test === true || options.testIn !== undefined;
  if (test && options.verify === false) throw new OperationError('a restore test always verifies. Omit --no-verify');
  if (options.inPlace && (test || (options.storageClass ?? options.sizes) !== undefined))
    throw new OperationError(
      '--in-place keeps the class and size of the claims, so it cannot be combined with a test, --storage-class or --size',
    );
  if (!options.inPlace && (options.overwrite || options.safetyCopy === false))
    throw new OperationError('--overwrite and --no-safety-copy need --in-place');
  if (options.overwrite && options.safetyCopy === false)
    throw new OperationError('--overwrite needs a safety copy. Omit --no-safety-copy');
  if (options.measure && options.at !== undefined)
    throw new OperationError('--measure compares with the source as it is now, so it cannot be combined with --at');
  const found = await findBackup({ ...options, test }, context);
  const namespace = test
    ? (options.testIn ?? `restore-test-${nameSuffix(random, 8)}`)
    : (options.namespace ?? found.stored.backup.metadata.namespace);
  return { options, ...found, namespace, test, startedAt };
}

type Start = Pick<Plan, 'state' | 'abandoned' | 'undoSwap'> & Pick<Run, 'staging'> & { readonly swaps: boolean };

/**
 * Decides where the restore starts, given the leftovers of earlier restores.
 * @throws OperationError if the backup cannot be restored to the target
 */
async function startOf(
  context: Context,
  { options, stored: { backup }, isNamed, at, undoes, failed }: Request,
  target: Target,
  fresh: RestoreState,
): Promise<Start> {
  const journal = await abandonedJournal<RestoreState>(context, journalKey(target));
  if (failed?.isAsLeft(journal) === false) throw new OperationError('another restore has taken over');
  const earlier = journal?.state;
  const isNewest = !isNamed && at === undefined;
  const isOfOther = earlier !== undefined && earlier.id !== fresh.id && hasBegunReplacing(earlier);
  const wasTakenDuring = isOfOther && parseTime(backup.status.holdsUntil) > parseTime(earlier.startedAt);
  if (target.inPlace && isNewest && wasTakenDuring)
    throw new OperationError(
      `nothing was changed: the newest backup, ${fresh.path}, was taken during an unfinished restore of ${earlier.path}. Name the backup that you want`,
    );
  const swap = await abandonedSwap(context, target, journal, fresh);
  if (swap?.end) return { state: fresh, swaps: !options.overwrite, undoSwap: swap.end };
  const abandoned: Abandoned | null =
    journal && (swap ? { journal, recovery: 'finish' } : await abandonedLoad(context, target, journal, fresh.id));
  if (abandoned?.recovery === 'finish')
    return { state: { ...abandoned.journal.state, command: fresh.command }, abandoned, swaps: swap !== undefined };
  const isLeftOver = (object: KubeObject): boolean => {
    if (abandoned === null) return false;
    const { token, mode } = abandoned.journal.state;
    const isOfTest = mode === 'test' && object.metadata.name === firstMember(target.set);
    if (abandoned.recovery === 'discard') return isMarked(object, token) || isOfTest;
    const isHelper = 'containers' in (object.spec ?? {}) && isMarked(object, token);
    return target.inPlace && isHelper;
  };
  const { safetyCopy, replaced } =
    target.inPlace && journal !== null ? await inheritedFrom(context, target, journal, fresh.path) : {};
  // An in-place restore normally swaps in new volumes, to preserve the old data. If an earlier run has begun to
  // overwrite that data, there is nothing left to preserve, so this run overwrites too.
  const overwrites =
    options.overwrite ||
    (replaced ?? safetyCopy) !== undefined ||
    (abandoned?.recovery === 'discard' && abandoned.journal.state.created.length > 0);
  const swaps = target.inPlace && !overwrites && (await canSwap(context, target, backup));
  await (target.inPlace
    ? checkInPlace(context, target, backup, swaps, isLeftOver)
    : checkPlace(context, target, isLeftOver));
  if (!target.test) await warnOfDeniedDns(context, target);
  if (target.inPlace && !accepts(options, 'replica-data') && undoes === undefined)
    await checkReplicaData(context, target);
  if (target.inPlace && !accepts(options, 'other-server') && undoes === undefined) checkOtherServers(backup);
  if (target.inPlace && undoes === undefined) await checkDependents(context, target);
  if (target.inPlace && undoes === undefined) await checkLogHasAllRows(context, target, backup);
  if (target.inPlace && undoes === undefined) await warnOfSideEffects(context, target, backup);
  const staging = swaps ? await planStaging(context, target, backup) : undefined;
  // The outage began with the interrupted run.
  const startedAt = replaced !== undefined && earlier?.id === fresh.id ? earlier.startedAt : fresh.startedAt;
  const progress: RestoreProgress = staging
    ? { mode: 'swap', swap: { staged: staging.id, kept: newSetId(context, 'old') }, safetyCopy: undefined }
    : target.inPlace
      ? { mode: 'overwrite', replaced, safetyCopy }
      : { mode: target.test ? 'test' : 'create' };
  const { command, token, created, phase, id, path, logPieces } = fresh;
  const state: RestoreState = { command, token, startedAt, created, phase, id, path, logPieces, ...progress };
  return { state, swaps, staging, ...(abandoned && { abandoned }) };
}

/**
 * Plans the restore of one workload. It reads the store and the cluster, and changes neither.
 * @throws OperationError for any problem that would make the restore fail at once
 */
export async function planOf(context: Context, request: Request): Promise<Plan> {
  const { options, stored: base, isNamed, at, namespace, test, startedAt, part, savesLog, lastPiece } = request;
  const { backup, address, isEdited } = base;
  const edited = `${address}/manifests.yaml was edited or damaged after the backup`;
  if (isEdited && test) throw new OperationError(edited);
  if (isEdited && options.inPlace)
    throw new OperationError(
      `${edited}. Nothing was changed. If you edited it, remove manifestsSha256 from backup.yaml`,
    );
  if (isEdited) context.warn('next-step', `${edited}. If you did not edit it, check the restored objects`);
  const isAlone = isNamed && at === undefined;
  const pieces = isAlone ? [] : await logAfter(base, options.keyFile, savesLog ? undefined : at, lastPiece);
  const stored = pieces.length === 0 || options.logManifests === false ? base : withManifestsAt(base, pieces, at);
  if (request.undoes === undefined) await checkAskedFor(context, request, pieces);
  for (const piece of pieces.filter((each) => each.isEdited))
    context.warn('fallback', `${piece.address}/manifests.yaml was edited or damaged, and is ignored`);
  const {
    queries = [],
    verify = true,
    pendingTimeoutMs: patienceMs = PENDING_MS,
    testIn,
    moverImage,
    keyFile,
  } = options;
  const isTemporary = test && testIn === undefined;
  const last = pieces.at(-1)?.backup;
  const isOlder = isNamed || at !== undefined;
  const usesLater =
    isOlder && !test && !options.inPlace && !isEdited && part === undefined && options.logManifests !== false;
  const choices = {
    ...options,
    namespace,
    test,
    replayed: last && { from: backup.status.holdsUntil, until: at ?? last.status.holdsUntil },
    peers: part?.peers,
    later: usesLater ? await laterManifests(context, stored, keyFile) : [],
    earlierSecrets: request.earlierSecrets,
    isLaterPart: part?.isFirst === false,
  };
  const target = await targetOf(context, stored, choices);
  if (queries.length > 0 && target.commands?.query === undefined)
    throw new OperationError(
      `${target.commands ? `profile ${backup.spec.profile}` : 'a backup of volumes'} cannot run queries. Omit --query`,
    );
  if (request.undoes === undefined) await checkFixedPasswords(context, target, stored);
  await accessFor({ stored });
  if (testIn !== undefined) await checkSetAside(context, testIn);
  if (test) await checkSpareVolumes(context, target);

  const id = [
    backup.metadata.name,
    backup.status.sha256,
    at ?? '',
    ...(options.member === undefined ? [] : [options.member]),
  ].join(' ');
  const fresh: RestoreState = {
    phase: 'preparing',
    command: commandOf(request),
    token: nameSuffix(context.random, 12),
    id,
    path: address,
    mode: test ? 'test' : 'create',
    startedAt,
    logPieces: pieces.length,
    created: [],
  };
  const { state, swaps, staging, ...earlier } = await startOf(context, { ...request, stored }, target, fresh);
  if (target.inPlace && request.undoes === undefined)
    target.set = await withReplacedFields(context, target, state.swap?.kept);
  // Some databases load their backup only once they run.
  const hasServed = state.phase === 'committed' && (!target.commands?.assembly || state.isImported);
  if (hasServed)
    context.warn(
      'next-step',
      `nothing is loaded now: the restore that began at ${state.startedAt} has put this data into service, and clients may have changed it since. To load the backup again, let this restore finish, and then restore in place`,
    );
  const found = {
    checks: (state.checks ?? []).map((check) =>
      hasServed ? { ...check, detail: `${check.detail} (in the earlier run)` } : check,
    ),
  };
  const isLoading = earlier.abandoned?.recovery !== 'finish' && earlier.undoSwap === undefined;
  const archivedTerm = isLoading ? await lastArchivedTerm(context, target, backup) : undefined;
  const ownsNamespace = isTemporary && (part?.isFirst ?? true);
  const run = {
    context,
    stored,
    pieces,
    at,
    // A swap fills new volumes while the old member is still running, so it cannot load the data in the member's own
    // pod.
    target: swaps ? { ...target, storage: { ...target.storage, loadsInMember: false } } : target,
    ...(swaps && { swaps: { savesCopy: options.safetyCopy ?? true } }),
    ...(staging && { staging, adaptPod: podAdapter(context, namespace, staging) }),
    ownsNamespace,
    archivedTerm,
    cluster: part?.cluster,
    queries,
    verify,
    patienceMs,
    moverImage,
    keyFile,
    undoes: request.undoes,
    hasAnswered: state.rtoSeconds !== undefined,
    found,
  };
  // What an interrupted restore has left behind counts against the quotas until this one removes it.
  if (target.inPlace && earlier.abandoned === undefined && request.undoes === undefined)
    await (staging ? checkRoom(run, staging) : checkRoomToOverwrite(run));
  return {
    run,
    state,
    ...earlier,
    loading: earlier.abandoned?.recovery === 'finish' ? [] : loadingSteps(run),
    starting: startingSteps(run),
  };
}
