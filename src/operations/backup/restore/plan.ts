import { nameSuffix } from '../../../base/random.ts';
import { parseTime } from '../../../base/time.ts';
import { type Context, OperationError } from '../../base/context.ts';
import { shellQuote } from '../../base/text.ts';
import { abandonedJournal, type JournalKey } from '../../custody/journal.ts';
import type { RestoreProgress } from '../../custody/record.ts';
import { hasBegunReplacing } from '../../custody/record.ts';
import { newSetId } from '../../custody/swap/swap.ts';
import { PENDING_MS } from '../../movers/mover.ts';
import { withManifestsAt } from '../history/manifests.ts';
import { logAfter } from '../stored-log.ts';
import type { Abandoned } from './abandoned.ts';
import { abandonedLoad, abandonedSwap, inheritedFrom, leftOverOf } from './abandoned.ts';
import { checkFixedPasswords } from './access/fixed-passwords.ts';
import { laterManifests } from './access/latest.ts';
import { targetOf } from './adapt/index.ts';
import { checkAskedFor } from './asked-for.ts';
import { commandOf } from './command.ts';
import { canSwap, currentOf, withReplacedFields } from './in-place.ts';
import { accessFor } from './load-volumes.ts';
import { MODES, type Mode } from './mode.ts';
import { lastArchivedTerm } from './own-archive.ts';
import { checkSetAside, PREFLIGHT } from './preflight.ts';
import type { Request } from './request.ts';
import { checkRoom, checkRoomToOverwrite } from './room.ts';
import type { Run } from './run.ts';
import { planStaging, podAdapter } from './staging.ts';
import type { RestoreState } from './state.ts';
import { type Step, stepsOf } from './steps.ts';
import type { Target } from './target.ts';

export interface Plan {
  readonly run: Omit<Run, 'journal'>;
  readonly state: RestoreState;
  readonly abandoned?: Abandoned | undefined;
  /** Undoes an abandoned swap of volumes. After that, the restore has to be planned again. */
  readonly undoSwap?: (() => Promise<void>) | undefined;
  readonly loading: readonly Step[];
  readonly starting: readonly Step[];
}

export const journalKey = ({ namespace, set, mode }: Target): JournalKey => ({
  operation: 'restore',
  namespace,
  workload: set.metadata.name ?? '',
  locksDatabase: mode.replacesWorkload,
});

interface Start extends Pick<Plan, 'state' | 'abandoned' | 'undoSwap'>, Pick<Run, 'staging'> {
  readonly mode: Mode;
}

/** @throws OperationError if the newest backup may have the data of a restore that the user has abandoned */
function checkNotTakenDuring(request: Request, fresh: RestoreState, earlier: RestoreState): void {
  const { stored, isNamed, at, namespace } = request;
  const isNewest = !isNamed && at === undefined;
  const isOfOther = earlier.id !== fresh.id && hasBegunReplacing(earlier);
  const wasTakenSince = parseTime(stored.backup.status.holdsUntil) > parseTime(earlier.startedAt);
  if (isNewest && isOfOther && wasTakenSince)
    throw new OperationError(
      `nothing was changed: the newest backup, ${fresh.path}, was taken during an unfinished restore of ${earlier.path}. Name the backup that you want. To finish that restore: perdure restore ${shellQuote(earlier.path)} --in-place -n ${namespace}`,
    );
}

async function startNew(
  context: Context,
  request: Request,
  target: Target,
  fresh: RestoreState,
  abandoned: Abandoned | undefined,
): Promise<Start> {
  await PREFLIGHT[target.mode.name](context, request, target, leftOverOf(target, abandoned));
  return { mode: target.mode, state: fresh, abandoned };
}

async function startInPlace(
  context: Context,
  request: Request,
  target: Target,
  fresh: RestoreState,
  abandoned: Abandoned | undefined,
): Promise<Start> {
  const { backup } = request.stored;
  const earlier = abandoned?.journal.state;
  const { safetyCopy, replaced } = abandoned ? await inheritedFrom(context, target, abandoned.journal, fresh.path) : {};
  // An in-place restore normally swaps in new volumes, to preserve the old data. If an earlier run has begun to
  // overwrite that data, there is nothing left to preserve, so this run overwrites too.
  const hasDiscardedLoad = abandoned?.recovery === 'discard' && abandoned.journal.state.created.length > 0;
  const hasBegunOverwriting = (replaced ?? safetyCopy) !== undefined || hasDiscardedLoad;
  const swaps = target.mode === MODES.swap && !hasBegunOverwriting && (await canSwap(context, target, backup));
  const mode = swaps ? MODES.swap : MODES.overwrite;
  await PREFLIGHT[mode.name](context, request, { ...target, mode }, leftOverOf(target, abandoned));
  const staging = swaps ? await planStaging(context, target, backup) : undefined;
  // The outage began with the interrupted run.
  const startedAt = replaced !== undefined && earlier?.id === fresh.id ? earlier.startedAt : fresh.startedAt;
  const progress: RestoreProgress = staging
    ? { mode: 'swap', swap: { staged: staging.id, kept: newSetId(context, 'old') }, safetyCopy: undefined }
    : { mode: 'overwrite', replaced, safetyCopy };
  const { command, token, created, phase, id, path, logPieces } = fresh;
  const state: RestoreState = { command, token, startedAt, created, phase, id, path, logPieces, ...progress };
  return { mode, state, staging, abandoned };
}

/**
 * Decides where the restore starts, and in which mode, given the leftovers of earlier restores.
 * @throws OperationError if the backup cannot be restored to the target
 */
async function startOf(context: Context, request: Request, target: Target, fresh: RestoreState): Promise<Start> {
  const { replacesWorkload } = target.mode;
  const journal = await abandonedJournal<RestoreState>(context, journalKey(target));
  if (request.failed?.isAsLeft(journal) === false) throw new OperationError('another restore has taken over');
  if (replacesWorkload && journal !== null) checkNotTakenDuring(request, fresh, journal.state);
  const swap = await abandonedSwap(context, target, journal, fresh);
  if (swap?.end) return { mode: target.mode, state: fresh, undoSwap: swap.end };
  const resumed = (mode: Mode, abandoned: Abandoned): Start => ({
    mode,
    state: { ...abandoned.journal.state, command: fresh.command },
    abandoned,
  });
  if (journal !== null && swap !== undefined) return resumed(MODES.swap, { journal, recovery: 'finish' });
  const abandoned = journal === null ? undefined : await abandonedLoad(context, target, journal, fresh.id);
  // That data is on the members' own claims, so there is nothing to swap.
  if (abandoned?.recovery === 'finish') return resumed(replacesWorkload ? MODES.overwrite : target.mode, abandoned);
  return (replacesWorkload ? startInPlace : startNew)(context, request, target, fresh, abandoned);
}

/** Whether an interrupted restore has started its workload. It records its commit only afterwards. */
async function isInService(context: Context, target: Target, state: RestoreState): Promise<boolean> {
  // Some databases load their backup only once they run.
  if (target.commands?.assembly && !state.isImported) return false;
  if (state.phase === 'committed') return true;
  // A user may have applied the workload in its place.
  const live = await currentOf(context, target);
  return live !== null && live.spec.replicas !== 0;
}

/** @throws OperationError if the manifests were edited, and the mode relies on them */
function checkNotEdited(context: Context, { stored: { address, isEdited }, mode }: Request): void {
  if (!isEdited) return;
  const edited = `${address}/manifests.yaml was edited or damaged after the backup`;
  if (mode === MODES.test) throw new OperationError(edited);
  if (mode.replacesWorkload)
    throw new OperationError(
      `${edited}. Nothing was changed. If you edited it, remove manifestsSha256 from backup.yaml`,
    );
  context.warn('next-step', `${edited}. If you did not edit it, check the restored objects`);
}

/**
 * Plans the restore of one workload. It reads the store and the cluster, and changes neither.
 * @throws OperationError for any problem that would make the restore fail at once
 */
export async function planOf(context: Context, request: Request): Promise<Plan> {
  const { options, stored: base, isNamed, at, namespace, startedAt, part, savesLog, lastPiece } = request;
  const { backup, address, isEdited } = base;
  checkNotEdited(context, request);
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
  const isTemporary = request.mode.ownsObjects && testIn === undefined;
  const last = pieces.at(-1)?.backup;
  const isOlder = isNamed || at !== undefined;
  const usesLater =
    isOlder && request.mode === MODES.create && !isEdited && part === undefined && options.logManifests !== false;
  const choices = {
    ...options,
    namespace,
    mode: request.mode,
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
  if (request.mode === MODES.test) await checkSetAside(context, target, testIn);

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
    mode: request.mode === MODES.test ? 'test' : 'create',
    startedAt,
    logPieces: pieces.length,
    created: [],
  };
  const { mode, state, staging, ...earlier } = await startOf(context, { ...request, stored }, target, fresh);
  const replacesUsersData = mode.replacesWorkload && request.undoes === undefined;
  if (replacesUsersData) target.set = await withReplacedFields(context, target, state.swap?.kept);
  const hasServed = earlier.abandoned?.recovery === 'finish' && (await isInService(context, target, state));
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
  // A swap fills new volumes while the old member is still running, so it cannot load the data in the member's own pod.
  const storage = mode === MODES.swap ? { ...target.storage, loadsInMember: false } : target.storage;
  const run = {
    context,
    stored,
    pieces,
    at,
    target: { ...target, mode, storage },
    savesKeptVolumes: options.safetyCopy ?? true,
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
    hasServed,
    hasAnswered: state.rtoSeconds !== undefined,
    found,
  };
  // What an interrupted restore has left behind counts against the quotas until this one removes it.
  if (replacesUsersData && earlier.abandoned === undefined)
    await (staging ? checkRoom(run, staging) : checkRoomToOverwrite(run));
  const { loading, starting } = stepsOf(run);
  return { run, state, ...earlier, loading: earlier.abandoned?.recovery === 'finish' ? [] : loading, starting };
}
