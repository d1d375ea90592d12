// `perdure migrate`: moves a database to other manifests, or into a server that something else manages.

import type { StatefulSet } from '../../api/generated/types/apps.ts';
import { deepEqual } from '../../base/json.ts';
import { DEPLOYMENTS, NAMESPACES, PODS, SECRETS, SERVICES, STATEFUL_SETS } from '../../client/resources.ts';
import { commandLine } from '../base/commands.ts';
import {
  type Context,
  contextOf,
  failedTo,
  type OperationContext,
  OperationError,
  type PlannedStep,
  transfersOf,
  uncancellable,
} from '../base/context.ts';
import { nullIfMissing } from '../base/reads.ts';
import { requestedBytes, suggestJob } from '../base/running-job.ts';
import { listed, shortened } from '../base/text.ts';
import { noted, textsOf } from '../base/warning.ts';
import { abandonedJournal, checkNoRival, type FoundJournal } from '../custody/journal.ts';
import { isReapplied, undoReapplied, waitingWorkloads } from '../custody/migration/reapplied.ts';
import { checkNotMigrated, hasSameLayout, latestMigration, successorText } from '../custody/migration/sides.ts';
import { whyNoRecordsFit } from '../custody/quota.ts';
import { accepting, accepts, refuseUnlessAccepted } from '../custody/risks.ts';
import { confirmServing } from '../custody/swap/confirm.ts';
import { missingPermission } from '../custody/swap/preflight.ts';
import { setName, setsIn, type VolumeSet, volumesCommand } from '../custody/swap/volume-set.ts';
import { nameOf } from '../workload/objects.ts';
import { deniedAmong, permissions } from '../workload/permissions.ts';
import { isDeployment, resourceOf } from '../workload/workload.ts';
import { type ChangeState, type Run, refuse } from './change.ts';
import { confirmArrival } from './migrate/arrival.ts';
import { checkSource } from './migrate/check-source.ts';
import { changingResults, type Difference, differencesOf } from './migrate/compare.ts';
import { newParts } from './migrate/destination.ts';
import { earlierBackup, forgetBackup, rememberBackup } from './migrate/earlier-backup.ts';
import { newRun, whileLocked } from './migrate/lock.ts';
import type { Method, MigrateOptions, MigrateResult, MigrationRun } from './migrate/options.ts';
import { type Rehearsal, rehearse } from './migrate/rehearse.ts';
import { replicaRisks } from './migrate/replicas.ts';
import { readSource, type Source } from './migrate/source.ts';
import { toManifests } from './migrate/to-manifests.ts';
import { toServer } from './migrate/to-server.ts';
import { confirm, keyOf, recovery, runOf } from './run.ts';
import { settle } from './settle.ts';
import { backupStep } from './upgrade/rehearse.ts';

const OPERATION = 'migrate';
const CHECK: PlannedStep = { name: 'check', description: 'check that the new database serves' };
const REHEARSE: PlannedStep = {
  name: 'rehearse',
  description: 'restore the backup in a temporary namespace, migrate that copy, and compare all its data',
};
const RISKS = [
  ...noted('fact', ['all members stop together, whatever their disruption budget']),
  ...noted('next-step', [
    'nothing may apply the old manifests again. Suspend automatic syncs, and apply the new ones afterwards',
  ]),
  ...noted('guarded', ['the old volumes are kept. Going back to them leaves out all later writes']),
];

const subjectOf = ({ kind, name }: MigrateOptions): string => `${isDeployment({ kind }) ? 'deploy' : 'sts'}/${name}`;
const serviceOf = ({ to = '' }: MigrateOptions): string | undefined => /^(?:svc|service)\/(.+)/.exec(to)?.[1];

const announce = ({ context }: Run, { name, description }: PlannedStep): void =>
  context.report({ kind: 'step', step: name, description });

const emptyResult = ({ context, options }: MigrationRun): MigrateResult => ({
  ...{
    operation: OPERATION,
    namespace: options.namespace,
    name: options.name,
    ...(options.kind && { kind: options.kind }),
  },
  ...{ steps: [], downtime: 'none', profile: null, risks: [] },
  ...{ done: false, keptVolumes: [], restarts: [], differences: [], warnings: context.warnings },
});

/** The volumes that this workload has left behind in its latest migration. */
async function keptBy({ context, options: { namespace, name } }: Run): Promise<VolumeSet | undefined> {
  const kept = latestMigration(await setsIn(context, namespace), name);
  return kept && nameOf(kept.workload) === name ? kept : undefined;
}

async function conclude(run: MigrationRun, kept: VolumeSet): Promise<MigrateResult> {
  const { dryRun = false } = run.options;
  if (!dryRun) {
    announce(run, CHECK);
    if (run.journal.isHeld) await undoReapplied(run.context, kept);
    await confirmArrival(run, kept);
  }
  return {
    ...emptyResult(run),
    steps: [CHECK],
    done: !dryRun,
    to: successorText(kept),
    keptVolumes: [setName(kept)],
    backup: run.journal.state.backup,
  };
}

/** Runs `work` under the lock, and names the way back if it fails once clients may have written to the new server. */
const withWayBack = <T>(run: MigrationRun, work: () => Promise<T>, abandoned?: FoundJournal<ChangeState>): Promise<T> =>
  whileLocked(run, work, abandoned).catch((error: unknown) => {
    const [kept] = run.journal.state.keptVolumes ?? [];
    if (kept !== undefined)
      run.context.warn(
        'unfinished',
        `the new server stays in service, since clients may have written to it. Run this command again to finish its check. To go back without those writes: ${volumesCommand('use', kept, run.options.namespace)}`,
      );
    throw error;
  });

/**
 * Checks an earlier run's migration. That takes the lock if the outcome has not been recorded yet, or if the old manifests
 * have been applied since.
 */
async function checkAgain(run: MigrationRun, kept: VolumeSet): Promise<MigrateResult> {
  const writes = kept.migration?.compared !== undefined || (await isReapplied(run.context, kept));
  if (!writes || run.options.dryRun) return conclude(run, kept);
  return whileLocked(run, async () => {
    const latest = await keptBy(run);
    if (latest?.id !== kept.id) refuse(`another command has used or released ${setName(kept)}. Run this one again`);
    return conclude(run, latest);
  });
}

/** Finishes or undoes an interrupted migration. Returns undefined if the source serves again. */
async function resume(
  context: Context,
  options: MigrateOptions,
  abandoned: FoundJournal<ChangeState>,
): Promise<MigrateResult | undefined> {
  const { state } = abandoned;
  if (!state.command.startsWith(`perdure ${OPERATION} `))
    refuse(`"${state.command}" has not finished. Run it again first`);
  const run = runOf(context, options, state);
  const plan: MigrateResult = {
    ...emptyResult(run),
    steps: [recovery(state)],
    downtime: state.cutOver ? 'all' : 'none',
  };
  if (options.dryRun) return plan;
  await confirm(options, plan);
  const finish = async (): Promise<MigrateResult | undefined> => {
    announce(run, recovery(state));
    await settle(run);
    const kept = run.journal.state.keptVolumes?.length ? await keptBy(run) : undefined;
    if (kept !== undefined) return conclude(run, kept);
    const set = state.cutOver ? await liveSource(run) : null;
    if (set !== null) await confirmServing(run.context, set);
    return undefined;
  };
  return withWayBack(run, finish, abandoned);
}

const liveSource = ({ context, options }: MigrationRun): Promise<StatefulSet | null> =>
  context.client
    .get<StatefulSet>({ ...resourceOf(options), namespace: options.namespace }, options.name)
    .catch(nullIfMissing);

async function checkPermissions({ context, options }: MigrationRun, rehearses: boolean): Promise<void> {
  const { namespace } = options;
  const written = [STATEFUL_SETS, DEPLOYMENTS, SERVICES, SECRETS, PODS].flatMap((each) =>
    permissions({ ...each, namespace }, 'get', 'create', 'update', 'patch', 'delete'),
  );
  const why =
    (await missingPermission(context, namespace)) ??
    (await deniedAmong(context, [...written, ...(rehearses ? permissions(NAMESPACES, 'create', 'delete') : [])])) ??
    (await whyNoRecordsFit(context, options, 3));
  if (why !== undefined) refuse(why);
}

const rehearses = ({ store, rehearsal }: MigrateOptions): boolean => store !== false && rehearsal !== false;

const findingsOf = ({ pauseSeconds, notes, differences }: Rehearsal): readonly string[] => [
  `expect a pause of about ${pauseSeconds} s, judging by the rehearsal`,
  ...notes,
  ...differences.map(differenceText),
];

const differenceText = ({ setting, from, to }: Difference): string => `${setting} changes from "${from}" to "${to}"`;

/** Undoes a failed cut-over, and waits until the source serves again. */
async function afterFailure(run: MigrationRun, error: unknown): Promise<never> {
  const { context, journal } = run;
  if (journal.state.cutOver === undefined || context.signal.aborted) throw error;
  context.report({ kind: 'waiting', reason: `undoing the migration: ${shortened((error as Error).message)}` });
  const whyDown = async (): Promise<string | undefined> => {
    await settle({ ...run, context: uncancellable(context) });
    const set = journal.state.keptVolumes?.length ? null : await liveSource(run);
    return set === null ? undefined : (await confirmServing(context, set))?.why;
  };
  const why = await whyDown().catch(({ message }: Error) => message);
  if (why !== undefined) context.warn('unfinished', `${subjectOf(run.options)} is not seen to serve again: ${why}`);
  throw error;
}

async function carryOut(run: MigrationRun, source: Source, method: Method): Promise<MigrateResult> {
  const { context, options, journal } = run;
  const unchanged = `${subjectOf(options)} was not changed`;
  const save = options.store === false ? undefined : backupStep(options.store, options, unchanged);
  const earlier = rehearses(options) ? await earlierBackup(run, source) : undefined;
  const saving = save ? [{ name: save.name, description: save.description }] : [];
  const rehearsing = earlier
    ? { ...REHEARSE, description: `${REHEARSE.description}. The backup is that of the rehearsal at ${earlier.takenAt}` }
    : REHEARSE;
  // The backup from before the migration is always a new one.
  const savingLater = earlier ? saving : [];
  const cutOver = { name: 'cut-over', description: method.step };
  const unrehearsed = `there is no ${save ? 'rehearsal' : 'backup and no rehearsal'}, so the pause and the changes of settings are not known`;
  const plan: MigrateResult = {
    ...emptyResult(run),
    ...{ to: method.to, profile: source.profile.name, downtime: 'all' },
    steps: [...(earlier ? [] : saving), ...(rehearses(options) ? [rehearsing] : []), ...savingLater, cutOver, CHECK],
    risks: textsOf([
      ...noted('accepted', rehearses(options) ? [] : [unrehearsed]),
      ...noted('fact', source.description.note),
      ...noted('guarded', await replicaRisks(run, source)),
      ...noted('fact', method.risks),
      ...RISKS,
      ...noted('fact', suggestJob(context, requestedBytes([source.claim]))),
    ]),
  };
  if (options.dryRun) return plan;
  const backUp = async (): Promise<void> => {
    if (save !== undefined) announce(run, save);
    await save?.run(run);
  };
  const tryOnCopy = async (): Promise<Rehearsal> => {
    if (earlier === undefined) await rememberBackup(run, source);
    announce(run, rehearsing);
    const stale = earlier
      ? ` on the backup of ${earlier.takenAt} (if you have corrected the data since, pass --new-backup)`
      : '';
    return rehearse(run, source, method, earlier?.backup).catch(
      failedTo(context, `${unchanged}, because the rehearsal failed${stale}`),
    );
  };
  return withWayBack(run, async () => {
    if (earlier === undefined) await backUp();
    const rehearsal = rehearses(options) ? await tryOnCopy() : undefined;
    const rest: MigrateResult = {
      ...plan,
      steps: [...savingLater, cutOver, CHECK],
      backup: journal.state.backup ?? earlier?.backup,
      ...(rehearsal && {
        risks: [...new Set([...findingsOf(rehearsal), ...plan.risks])],
        expectedPauseSeconds: rehearsal.pauseSeconds,
        differences: rehearsal.differences,
      }),
    };
    if (options.rehearseOnly) return rest;
    const foreseen = changingResults(rehearsal?.differences ?? [], source.driver.resultSettings).map(differenceText);
    if (foreseen.length > 0)
      refuseUnlessAccepted(
        context,
        'changed-settings',
        `${unchanged}, because queries would give other results: ${listed(foreseen, 8)}. Give the new server the present values`,
      );
    // A Job shows no second plan.
    if (context.job && rehearsal) for (const finding of findingsOf(rehearsal)) context.note(finding);
    await confirm(options, rest);
    if (earlier !== undefined) await backUp();
    if (rehearses(options)) await forgetBackup(run);
    announce(run, cutOver);
    const { pauseSeconds, description, notes } = await method
      .run(run)
      .catch((error: unknown) => afterFailure(run, error));
    const { keptVolumes, backup } = await conclude(run, (await keptBy(run))!);
    const differences = differencesOf(source.description.setting, description.setting);
    const harmful = accepts(options, 'changed-settings')
      ? []
      : changingResults(differences, source.driver.resultSettings);
    for (const each of harmful)
      context.harm('wrong-result', `${differenceText(each)}, so queries may give other results`);
    for (const note of [...notes, ...differences.filter((each) => !harmful.includes(each)).map(differenceText)])
      if (!rest.risks.includes(note)) context.note(note);
    return {
      ...rest,
      ...transfersOf(context),
      steps: plan.steps,
      done: true,
      backup,
      keptVolumes,
      pauseSeconds,
      differences,
    };
  });
}

/**
 * Backs a database up, rehearses its migration on a copy, and then migrates it. After an interruption, repeat the call.
 * @throws OperationError
 */
export async function migrate(options: MigrateOptions, given: OperationContext): Promise<MigrateResult> {
  const { namespace, manifests, to, moverImage, direct, transfer = direct ? 'direct' : undefined } = options;
  const context = accepting(contextOf(given, { transfer, moverImage }), options);
  const service = serviceOf(options);
  if ((service === undefined) === (manifests === undefined))
    throw new OperationError('pass either the new manifests with -f, or a running server with --to svc/NAME');
  if (options.rehearseOnly && !rehearses(options))
    throw new OperationError('--rehearse-only needs the backup and the rehearsal');
  const abandoned = await abandonedJournal<ChangeState>(context, keyOf(options));
  const resumed = abandoned && (await resume(context, options, abandoned));
  if (resumed) return resumed;
  await checkNoRival(context, keyOf(options));
  const run = newRun(
    context,
    options,
    commandLine(`${OPERATION} ${subjectOf(options)}${manifests ? ' -f FILE' : ''}`, options, { to }),
  );
  const [set, kept] = [await liveSource(run), await keptBy(run)];
  if (set === null) return kept ? checkAgain(run, kept) : refuse(`namespace ${namespace} has no ${subjectOf(options)}`);
  if (kept && (await waitingWorkloads(context, kept)).length > 0) return checkAgain(run, kept);
  checkNotMigrated(await setsIn(context, namespace), set);
  await checkPermissions(run, rehearses(options));
  const source = await readSource(run, set);
  const parts = service === undefined ? await newParts(run, source) : [];
  if (
    parts[0] &&
    hasSameLayout(set, parts[0].workload) &&
    deepEqual(set.spec.selector, parts[0].workload.spec.selector)
  )
    return kept
      ? checkAgain(run, kept)
      : refuse(
          `the new ${subjectOf(options)} keeps its data where it is, so it needs no migration. For another version, see perdure upgrade`,
        );
  await checkSource(run, source);
  return carryOut(
    run,
    source,
    await (service === undefined ? toManifests(run, source, parts) : toServer(run, source, service)),
  );
}
