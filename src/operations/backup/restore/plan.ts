import { nameSuffix } from '../../../base/random.ts';
import { rfc3339Micro } from '../../../base/time.ts';
import { PODS } from '../../../client/resources.ts';
import type { KubeObject, ResourceId } from '../../../schema/object.ts';
import { type Context, OperationError } from '../../base/context.ts';
import { shellQuote } from '../../base/text.ts';
import { nameOf } from '../catalog.ts';
import { piecesOfLog } from '../log-pieces.ts';
import { nullIfMissing } from '../manifests.ts';
import { openBackup, type StoredBackup } from '../stored.ts';
import { logAfter } from '../stored-log.ts';
import { type BackupStore, storeOf } from '../stores/index.ts';
import { resourceOf } from '../workload.ts';
import { abandonedJournal, type FoundJournal, journalName, type RestoreState } from './journal.ts';
import { loaderPodName } from './loader.ts';
import { momentOf } from './moment.ts';
import { checkPlace } from './place.ts';
import { decideOnLeftovers } from './resume.ts';
import { isMarked, type Query, type Run } from './run.ts';
import { loadingSteps, type Step, startingSteps } from './steps.ts';
import { firstMember } from './storage.ts';
import { checkSetAside, claimIn, type Target, targetOf } from './target.ts';

export interface RestoreOptions {
  /** A backup's path, or that without the time for the newest one and the log after it; or the same in a store of your own. */
  readonly backup: string | { readonly store: BackupStore; readonly name: string };
  /** Default: the namespace that it came from. */
  readonly namespace?: string | undefined;
  /** Restores one member into a temporary namespace, checks it, and deletes it. */
  readonly test?: boolean | undefined;
  /** The same in an existing namespace with the label `perdure.dev/restore-test=true`. */
  readonly testIn?: string | undefined;
  /** A time with its zone: restores no later write. */
  readonly at?: string | undefined;
  readonly keyFile?: string | undefined;
  readonly storageClass?: string | undefined;
  readonly sourceIsGone?: boolean | undefined;
  readonly queries?: readonly Query[] | undefined;
  /** False: neither compares the contents nor runs the database's verifiers. Not for a test. */
  readonly verify?: boolean | undefined;
  /** How long a pod may be unschedulable, or lack its image or volume. Default: 40 s. */
  readonly pendingTimeoutMs?: number | undefined;
}

/** The backup that was asked for, and where it goes. */
export interface Request {
  readonly options: RestoreOptions;
  readonly stored: StoredBackup;
  /** It was named with its time. */
  readonly isNamed: boolean;
  readonly at: string | undefined;
  readonly namespace: string;
  readonly test: boolean;
  readonly startedAt: string;
}

export interface Plan {
  readonly run: Omit<Run, 'journal'>;
  readonly state: RestoreState;
  /** The journal of an earlier restore, and what becomes of that restore. */
  readonly abandoned?: { readonly journal: FoundJournal; readonly decision: 'resume' | 'roll-back' | 'ignore' };
  readonly loading: readonly Step[];
  readonly starting: readonly Step[];
}

const PENDING_MS = 40_000;

export async function requestOf({ clock, random }: Context, options: RestoreOptions): Promise<Request> {
  const startedAt = rfc3339Micro(clock.now());
  const at = options.at === undefined ? undefined : momentOf(options.at);
  const test = options.test === true || options.testIn !== undefined;
  if (test && options.verify === false) throw new OperationError('a restore test always verifies. Omit --no-verify');
  const { store, name: given } = typeof options.backup === 'string' ? await storeOf(options.backup) : options.backup;
  const name = await nameOf(store, given, at);
  const stored = await openBackup(store, name, options.keyFile);
  const namespace = test
    ? (options.testIn ?? `restore-test-${nameSuffix(random, 8)}`)
    : (options.namespace ?? stored.backup.metadata.namespace);
  return { options, stored, isNamed: name === given, at, namespace, test, startedAt };
}

async function decide(context: Context, target: Target, journal: FoundJournal, id: string) {
  const { namespace, set, storage, test } = target;
  const { state } = journal;
  const get = (resource: ResourceId, name = ''): Promise<KubeObject | null> =>
    context.client.get<KubeObject>({ ...resource, namespace }, name).catch(nullIfMissing);
  const found = await get(resourceOf(set), set.metadata.name);
  const volumes = await Promise.all([
    ...storage.newClaims.map(({ metadata }) => claimIn(context, namespace, metadata.name)),
    ...(storage.loadsInMember ? [get(PODS, loaderPodName(target))] : []),
  ]);
  const leftovers = {
    state,
    silentMs: context.clock.now() - journal.updatedAt,
    set: found === null ? 'none' : isMarked(found, state.token) ? 'own' : 'other',
    hasVolumes: volumes.every((each) => isMarked(each, state.token) && !each?.metadata.deletionTimestamp),
  } as const;
  const decision = decideOnLeftovers(leftovers, id, test);
  if (decision !== 'unfinished') return { journal, decision };
  throw new OperationError(
    `${namespace}/${set.metadata.name} is an unfinished restore of ${state.path}. Finish it with: perdure restore ${shellQuote(state.path)} -n ${namespace} (and its --at, if any), or delete the ${set.kind}, its claims and ConfigMap ${journalName(set.metadata.name ?? '')}.`,
  );
}

/** Reads the store and the cluster, and changes neither. @throws OperationError for whatever would make the restore fail at once */
export async function planOf(context: Context, request: Request): Promise<Plan> {
  const { options, stored, isNamed, at, namespace, test, startedAt } = request;
  const { backup, address, isEdited } = stored;
  const edited = `${address}/manifests.yaml was edited or damaged after the backup`;
  if (isEdited && test) throw new OperationError(edited);
  if (isEdited) context.warn(edited);
  if (backup.status.testFailedAt !== undefined)
    context.warn(`${address} failed its test at ${backup.status.testFailedAt}`);
  const isAlone = isNamed && at === undefined;
  const pieces = isAlone ? [] : await logAfter(stored, options.keyFile, at);
  if (isAlone && (await piecesOfLog(stored.store, backup)).length > 0)
    context.warn(
      'the archived log is not replayed when a specific backup is named. Omit the time from its name, or add --at',
    );
  const target = await targetOf(context, stored, { ...options, namespace, test, withLog: pieces.length > 0 });
  const { queries = [], verify = true, pendingTimeoutMs: patienceMs = PENDING_MS, testIn } = options;
  if (queries.length > 0 && target.commands.query === undefined)
    throw new OperationError(`profile ${target.profile.name} cannot run queries. Omit --query`);
  if (testIn !== undefined) await checkSetAside(context, testIn);

  const id = [backup.metadata.name, backup.status.sha256, at ?? ''].join(' ');
  const journal = await abandonedJournal(context, namespace, backup.spec.statefulSet);
  const abandoned = journal === null ? undefined : await decide(context, target, journal, id);
  const resumed = abandoned?.decision === 'resume' ? abandoned.journal.state : undefined;
  const isLeftOver = (object: KubeObject): boolean =>
    abandoned?.decision === 'roll-back' &&
    (isMarked(object, abandoned.journal.state.token) ||
      (abandoned.journal.state.test && object.metadata.name === firstMember(target.set)));
  if (resumed === undefined) await checkPlace(context, target, isLeftOver);

  const token = nameSuffix(context.random, 12);
  const state = resumed ?? { token, id, path: address, test, startedAt, logPieces: pieces.length, created: [] };
  const found = { checks: [...(state.checks ?? [])] };
  const ownsNamespace = test && testIn === undefined;
  const run = { context, stored, pieces, at, target, ownsNamespace, queries, verify, patienceMs, found };
  return {
    run,
    state,
    ...(abandoned && { abandoned }),
    loading: resumed ? [] : loadingSteps(run),
    starting: startingSteps(run),
  };
}
