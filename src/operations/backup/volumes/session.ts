import { nameSuffix } from '../../../base/random.ts';
import { rfc3339 } from '../../../base/time.ts';
import { PODS } from '../../../client/resources.ts';
import { type Context, failedTo, uncancellable } from '../../base/context.ts';
import type { PersistentVolumeClaim, StatefulSet } from '../../base/observed.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { deleteIfMarked, type Recorded } from '../../custody/created.ts';
import { abandonedJournal, Journal } from '../../custody/journal.ts';
import { reportLeftBehind, reportRetained } from '../../custody/left-behind.ts';
import type { JournalState } from '../../custody/record.ts';
import { type MoverOptions, Movers } from '../../movers/mover.ts';
import { beginLease } from '../../workload/transfer/lease.ts';
import { containerAt } from '../../workload/transfer/member.ts';
import type { BackupStore } from '../stores/store.ts';
import { type Hook, type Hooks, runHook } from './hooks.ts';

interface SessionState extends JournalState {
  /**
   * The post hook that still has to run. It is recorded before the pre hook freezes the application. If this backup is
   * then killed, the next backup finds the hook here and runs it.
   */
  readonly postHook?: { readonly pod: string; readonly uid: string; readonly hook: Hook } | undefined;
}

/** The pods, snapshots and hooks of one backup. A workload has only one session at a time. */
export interface Session extends Recorded {
  readonly journal: Journal<SessionState>;
  readonly movers: Movers;
  /** The restic snapshots that this session has read back. */
  readonly provenSnapshots: string[];
  /** If false, data that is shared with earlier backups is read back too. */
  readonly trustsEarlierBackups: boolean;
  /** Deletes the temporary objects that exist now. */
  cleanUp(): Promise<void>;
}

async function deleteCreated(context: Context, { created, token }: JournalState): Promise<void> {
  const onRetained = (claim: PersistentVolumeClaim): void => reportRetained(context, claim);
  for (const each of created.toReversed())
    await deleteIfMarked(context, each, token, onRetained).catch((error: Error) =>
      reportLeftBehind(context, each, error),
    );
}

async function finishAbandoned(context: Context, namespace: string, state: SessionState): Promise<void> {
  await deleteCreated(context, state);
  if (state.postHook === undefined) return;
  const { pod, uid, hook } = state.postHook;
  const found = await context.client.get({ ...PODS, namespace }, pod).catch(nullIfMissing);
  if (found?.metadata.uid !== uid) return;
  const ended = `the backup of ${state.startedAt} ended before the post hook of ${pod} had succeeded`;
  await runHook(context, namespace, pod, hook).then(
    () => context.note(`${ended}; it was run now`),
    (error: Error) => context.harm('locked-out', `${ended}; it failed now: ${error.message}`),
  );
}

/**
 * Runs `work` under the workload's lock, and removes the temporary objects whether `work` succeeds or fails.
 * @throws MoverUnavailable
 */
export async function inSession<T>(
  given: Context,
  set: StatefulSet,
  store: BackupStore,
  options: MoverOptions & { readonly isSafetyCopy?: boolean },
  work: (session: Session) => Promise<T>,
): Promise<T> {
  const { namespace = '', name: workload = '' } = set.metadata;
  const key = { operation: 'backup', namespace, workload } as const;
  const state = { token: nameSuffix(given.random, 12), startedAt: rfc3339(given.clock.now()), created: [] };
  const journal = new Journal<SessionState>(given, key, state);
  const context = { ...given, signal: AbortSignal.any([given.signal, journal.lost.signal]) };
  const movers = new Movers({ context, journal }, set, options, (await store.repository?.moverAccess()) ?? null);
  const cleanUp = async (): Promise<void> => {
    // `deleteCreated` also deletes any mover that stays.
    await movers.stopAll().catch(() => {});
    await deleteCreated(uncancellable(context), journal.state);
    // A journal that still lists deleted objects does no harm.
    await journal.save({ created: [] }).catch(() => {});
  };
  const abandoned = await abandonedJournal<SessionState>(context, key);
  // The mover of a killed backup may have taken a quota's last room, so remove that first.
  if (abandoned === null) await movers.admit();
  journal.state = abandoned?.state ?? state;
  await journal.acquire(abandoned ?? undefined);
  try {
    if (abandoned !== null) await finishAbandoned(context, namespace, abandoned.state);
    await journal.save({ ...state, postHook: undefined });
    await movers.admit();
    return await work({
      context,
      journal,
      movers,
      cleanUp,
      provenSnapshots: [],
      trustsEarlierBackups: !options.isSafetyCopy,
    });
  } finally {
    await cleanUp();
    await journal.release(journal.state.postHook !== undefined);
  }
}

/**
 * Makes the pod run its post hook by itself if this process dies or freezes. Returns a function that ends the
 * arrangement, and rejects if the hook may have run.
 */
async function leasePause(context: Context, namespace: string, pod: string, { container, command }: Hook) {
  const member = containerAt(uncancellable(context), { namespace, pod, container }, async (words) => ({
    command: words,
    secrets: {},
  }));
  const end = await beginLease(context.clock, member, { undo: command }).catch(({ message }: Error) =>
    context.warn(
      'fallback',
      `if this backup is killed, the post hook of ${pod} does not run until the next backup: ${message}`,
    ),
  );
  return async (): Promise<void> =>
    end?.().catch(failedTo(context, `${pod} may have run its post hook before the copy ended`));
}

/**
 * Runs `work` between a pod's hooks, and returns whether the hooks quiesced the pod. The post hook runs whatever
 * happens.
 */
export async function betweenHooks(
  { context, journal }: Session,
  pod: { readonly namespace: string; readonly name: string; readonly uid: string },
  { pre, post }: Hooks,
  work: () => Promise<void>,
): Promise<boolean> {
  const run = async (stage: string, hook: Hook, within: Context): Promise<boolean> => {
    context.report({ kind: 'step', step: `${stage}-hook`, description: `run the ${stage} hook of ${pod.name}` });
    try {
      await runHook(within, pod.namespace, pod.name, hook);
      return true;
    } catch (error) {
      within.signal.throwIfAborted();
      const message = `the ${stage} hook of ${pod.name} failed: ${(error as Error).message}`;
      if (!hook.isOptional) throw new Error(message);
      context.warn('accepted', message);
      return false;
    }
  };
  const runPost = async (): Promise<boolean> => {
    if (post === undefined) return true;
    const succeeded = await run('post', post, uncancellable(context));
    await journal.save({ postHook: undefined });
    return succeeded;
  };
  if (post !== undefined) await journal.save({ postHook: { pod: pod.name, uid: pod.uid, hook: post } });
  let isQuiesced: boolean;
  const endLease = pre && post && (await leasePause(context, pod.namespace, pod.name, post));
  try {
    try {
      isQuiesced = pre !== undefined && (await run('pre', pre, context));
      // The lease ends by itself, and the first error is the one to report.
      await work();
    } catch (error) {
      await endLease?.().catch(() => {});
      throw error;
    }
    await endLease?.();
  } catch (error) {
    await runPost().catch(({ message }: Error) => context.warn('unfinished', message));
    throw error;
  }
  return (await runPost()) && isQuiesced;
}
