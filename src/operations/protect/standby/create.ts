// `restore --standby`: creates a Standby, and waits until the operator has made it current.

import { NAMESPACES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { checkCanClaim } from '../../backup/history/takeovers.ts';
import { piecesOfLog } from '../../backup/log-pieces.ts';
import { findBackup } from '../../backup/restore/find.ts';
import { savedSchedules } from '../../backup/saved-schedules.ts';
import { occupantOf, occupied, workloadIn } from '../../backup/standby/follow.ts';
import { plannedRun } from '../../backup/standby/run.ts';
import type { Site } from '../../backup/standby/session.ts';
import type { StoredBackup } from '../../backup/stored.ts';
import {
  type Context,
  contextOf,
  failedTo,
  lending,
  type OperationContext,
  OperationError,
  type PlannedStep,
} from '../../base/context.ts';
import { nullIfMissing, unlessForbidden } from '../../base/reads.ts';
import { STANDBYS, type Standby } from '../../base/standby.ts';
import { waitUntil } from '../../changes/wait.ts';
import { requireCurrentCrds } from '../../crds/outdated.ts';
import { addPlaceholders, hold } from '../../custody/hold.ts';
import { abandonedJournal } from '../../custody/journal.ts';
import type { RestoreRecord } from '../../custody/record.ts';
import { accepting } from '../../custody/risks.ts';
import { withSwapLock } from '../../custody/swap/lock.ts';
import { startReplicaSets } from '../../custody/swap/replica-sets.ts';
import { setName } from '../../custody/volume-sets/set.ts';
import { liveVersionOf } from '../../workload/objects.ts';
import { podsIn } from '../../workload/pods/claims.ts';
import { stateOf } from '../../workload/pods/stuck.ts';
import { bindingOf } from '../identity.ts';
import { jobSecretsFor } from '../job-secrets.ts';
import { checkOperator } from '../preflight.ts';
import { chooseSchedule, type RecoverOptions, schedulesInLog } from '../recovery-plan.ts';
import { isSameStore, standbyOf } from './find.ts';
import { createMissing, standbyObjects } from './objects.ts';

export interface StandbyOptions
  extends Pick<
    RecoverOptions,
    | 'backup'
    | 'keyFile'
    | 'sourceNamespace'
    | 'storageClass'
    | 'inPlace'
    | 'credentialsSecret'
    | 'identity'
    | 'storeCa'
    | 'accept'
  > {
  /** Changes nothing. */
  readonly dryRun?: boolean | undefined;
}

export interface StandbyResult {
  readonly namespace: string;
  readonly name: string;
  /** The standby has all writes up to this time. Absent after a dry run. */
  readonly holdsUntil?: string | undefined;
  readonly steps: readonly PlannedStep[];
  /** The Standby, and what its Jobs need besides Secrets. They can be committed to Git. */
  readonly manifests: readonly KubeObject[];
  readonly warnings: readonly string[];
}

const LOAD_MS = 24 * 3_600_000;

/** @throws OperationError unless the store has a log to follow, and can decide between two promotions */
async function checkStore({ store, backup, address }: StoredBackup): Promise<void> {
  await checkCanClaim(store);
  if ((await piecesOfLog(store, backup)).length === 0)
    throw new OperationError(`no log continues ${address}. Run "perdure protect" on its source, which ships the log`);
}

async function plan(context: Context, options: StandbyOptions) {
  const { keyFile, storageClass, credentialsSecret, identity, storeCa } = options;
  const { stored, isNamed } = await findBackup({ ...options, sourceKind: 'workload' });
  if (isNamed) throw new OperationError('a standby follows the newest backup. Omit the time from its name');
  await checkStore(stored);
  const { namespace } = stored.backup.metadata;
  const { statefulSet: name } = stored.backup.spec;
  const store = stored.store.address('').replace(/\/+$/, '');
  const { access } = await checkOperator(context, { namespace, name });
  await requireCurrentCrds(context.client).catch(unlessForbidden);
  const existing = await standbyOf(context, namespace, name);
  if (existing !== undefined && !isSameStore(existing.spec.store, store))
    throw new OperationError(`Standby ${existing.metadata.name} follows ${existing.spec.store}. Delete it first`);
  const schedules = (await schedulesInLog(stored, keyFile)) ?? savedSchedules(workloadIn(stored));
  const saved = chooseSchedule(schedules, store, namespace);
  if (saved !== undefined && saved.spec.log === undefined)
    throw new OperationError(
      `BackupSchedule ${saved.name} of the source ships no log, so a standby could not follow. Run "perdure protect" there with --store and --log-schedule`,
    );
  const given = {
    credentialsSecret: credentialsSecret ?? existing?.spec.credentialsSecret,
    keyFile,
    identity,
    storeCa,
  };
  const { names, secrets, fields } = await jobSecretsFor(context, { namespace, name, store, saved, ...given });
  const spec = {
    store,
    ...fields,
    ...(names.credentialsSecret && { credentialsSecret: names.credentialsSecret }),
    ...(names.encryptionSecret && { encryptionKey: { secret: names.encryptionSecret } }),
    storageClass,
  };
  const { annotations } = bindingOf(store, identity);
  const manifests = standbyObjects({
    namespace,
    name: existing?.metadata.name ?? name,
    spec: existing?.spec ?? spec,
    annotations,
  });
  const site: Site = { standby: existing ?? (manifests.at(-1) as Standby), store: stored.store, keyFile };
  const { target } = await plannedRun(context, site, stored, []);
  const occupant = await occupantOf(context, site, stored);
  if (occupant === 'leader')
    throw new OperationError(`${namespace}/${name} leads in this cluster. Run this command against the other one`);
  if (occupant === 'other' && !options.inPlace) throw occupied(site, stored);
  return {
    set: target.set,
    standby: site.standby,
    isOccupied: occupant === 'other',
    before: [...access, ...secrets],
    manifests,
  };
}

async function holdOccupant(context: Context, namespace: string, wanted: Parameters<typeof hold>[1]): Promise<void> {
  const { name: workload = '' } = wanted.metadata;
  const abandoned = await abandonedJournal<RestoreRecord>(context, { operation: 'restore', namespace, workload });
  await withSwapLock(context, { namespace, workload }, abandoned, async (locked) => {
    const live = await liveVersionOf(locked, namespace, wanted);
    if (live === null)
      throw new OperationError(`the claims of ${workload} have no StatefulSet. Delete them, or apply it`);
    const kept = await hold(locked, live, 'a standby has taken its place');
    await startReplicaSets(locked, namespace, workload);
    if (kept !== undefined) context.note(`its volumes are kept as ${setName(kept)}`);
  });
}

/** What the Job or its loader pod waits for. */
async function whyPending(
  context: Context,
  { metadata: { namespace = '', uid }, status }: Standby,
): Promise<string | undefined> {
  const pending = (await podsIn(context, namespace)).find(
    (pod) =>
      pod.status.phase === 'Pending' &&
      pod.metadata.ownerReferences?.some((owner) => owner.uid === uid || owner.name === status?.run?.job),
  );
  return pending && `pod ${pending.metadata.name} has not started: ${stateOf(pending, []).reason}`;
}

async function untilCurrent(context: Context, { metadata: { namespace = '', name = '' }, status: before }: Standby) {
  let standby!: Standby;
  await waitUntil({ context, options: { timeoutMs: LOAD_MS } }, 'the standby is current', async () => {
    standby = await context.client.get<Standby>({ ...STANDBYS, namespace }, name);
    const { conditions = [], run } = standby.status ?? {};
    const current = conditions.find(({ type }) => type === 'Current');
    if (current?.status === 'True') return null;
    const hasRunSince = run?.endedAt !== undefined && run.number > (before?.run?.number ?? 0);
    if (hasRunSince && current?.status === 'False' && current.reason !== 'NamespaceNotServed')
      throw new OperationError(
        `the standby is not current: ${current.message}. The operator keeps trying. To remove it: kubectl delete standby ${name} -n ${namespace}`,
      );
    return (await whyPending(context, standby)) ?? current?.message ?? 'the operator has not seen the Standby yet';
  });
  return standby.status?.holdsUntil;
}

/**
 * Creates a standby of a database that another cluster backs up. The operator loads it and keeps it current, also if this
 * call is cancelled. `recover` or `cutOver` puts it into service.
 * @example await createStandby({ backup: 's3://backups/shop/db', keyFile: 'key.txt' }, { client });
 * @throws OperationError
 */
export async function createStandby(options: StandbyOptions, given: OperationContext): Promise<StandbyResult> {
  const context = accepting(contextOf(given), options);
  const { set, standby, isOccupied, before, manifests } = await plan(context, options).catch(
    failedTo(context, 'nothing was changed'),
  );
  const { namespace = '', name = '' } = standby.metadata;
  const HOLD = { name: 'hold', description: `stop sts/${set.metadata.name}, and keep its volumes` };
  const CREATE = { name: 'create', description: `create Standby ${namespace}/${name}, and what its Jobs need` };
  const LOAD = { name: 'load', description: 'wait until the operator has loaded the backup and its log' };
  const steps = [...(isOccupied ? [HOLD] : []), CREATE, LOAD];
  const result = { namespace, name, steps, manifests, warnings: context.warnings };
  if (options.dryRun) return result;
  const announce = ({ name: step, description }: PlannedStep): void =>
    context.report({ kind: 'step', step, description });
  if (isOccupied) {
    announce(HOLD);
    await holdOccupant(lending(context), namespace, set);
  }
  announce(CREATE);
  if ((await context.client.get(NAMESPACES, namespace).catch(nullIfMissing)) === null)
    await context.client.create(NAMESPACES, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  await addPlaceholders(context, namespace, set);
  await createMissing(context, [...before, ...manifests]);
  announce(LOAD);
  return { ...result, holdsUntil: await untilCurrent(context, standby) };
}
