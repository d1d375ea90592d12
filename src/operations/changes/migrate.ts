// `perdure migrate`: moves a database to other manifests, or into a server that something else manages.

import { deepEqual } from '../../base/json.ts';
import { DEPLOYMENTS, NAMESPACES, PODS, SECRETS, SERVICES, STATEFUL_SETS } from '../../client/resources.ts';
import { commandLine } from '../base/commands.ts';
import type { OperationContext } from '../base/context.ts';
import { OperationError } from '../base/context.ts';
import type { StatefulSet } from '../base/observed.ts';
import { keyOfObject } from '../custody/migration/belongings.ts';
import { waitingWorkloads } from '../custody/migration/reapplied.ts';
import { checkNotMigrated, hasSameLayout, successorText } from '../custody/migration/sides.ts';
import { whyNoRecordsFit } from '../custody/quota.ts';
import { missingPermission } from '../custody/swap/preflight.ts';
import type { MigrationSet } from '../custody/volume-sets/set.ts';
import { replacedIn, setName, volumesCommand } from '../custody/volume-sets/set.ts';
import { setsIn } from '../custody/volume-sets/store.ts';
import { liveVersionOf } from '../workload/objects.ts';
import { deniedAmong, permissions } from '../workload/permissions.ts';
import { refuse } from './change.ts';
import type { ChangeState } from './change-record.ts';
import { backupIn, cutOverIn, detailsOf } from './change-record.ts';
import { checkSource } from './migrate/check-source.ts';
import { newParts } from './migrate/destination.ts';
import { liveSource, whySourceIsDown } from './migrate/live-source.ts';
import type { MigrateOptions, MigrateResult, MigrationRun } from './migrate/options.ts';
import { readSource } from './migrate/source.ts';
import { checkStep, type Findings, keptBy, planMigration, rehearses, subjectOf } from './migrate/steps.ts';
import { toManifests } from './migrate/to-manifests.ts';
import { toServer } from './migrate/to-server.ts';
import { type Planned, runChange } from './run.ts';
import { settle } from './settle.ts';

const serviceOf = ({ to = '' }: MigrateOptions): string | undefined => /^(?:svc|service)\/(.+)/.exec(to)?.[1];

async function checkPermissions({ context, options }: MigrationRun): Promise<void> {
  const { namespace } = options;
  const written = [STATEFUL_SETS, DEPLOYMENTS, SERVICES, SECRETS, PODS].flatMap((each) =>
    permissions({ ...each, namespace }, 'get', 'create', 'update', 'patch', 'delete'),
  );
  const forRehearsal = rehearses(options) ? permissions(NAMESPACES, 'create', 'delete') : [];
  const why =
    (await missingPermission(context, namespace)) ??
    (await deniedAmong(context, [...written, ...forRehearsal])) ??
    (await whyNoRecordsFit(context, options, 3));
  if (why !== undefined) refuse(why);
}

/** Whether this command names the place where the database went when these volumes left service. */
function asksForSuccessor(options: MigrateOptions, kept: MigrationSet): boolean {
  const { external } = kept.migration;
  if (options.manifests === undefined) return external?.service === serviceOf(options);
  return !external && options.manifests.some((each) => keyOfObject(each) === keyOfObject(replacedIn(kept)));
}

/** Whether the workload that the command names has been applied again after its migration, and has no volume. */
async function isReapplied({ context }: MigrationRun, set: StatefulSet, kept: MigrationSet): Promise<boolean> {
  return (await waitingWorkloads(context, kept)).some(({ metadata }) => metadata.uid === set.metadata.uid);
}

/** Plans the check of a migration that an earlier run has made. */
async function planCheck(run: MigrationRun, kept: MigrationSet, found: Findings): Promise<Planned> {
  if (!asksForSuccessor(run.options, kept))
    refuse(`the database of ${subjectOf(run.options)} was migrated to ${successorText(kept)}. Migrate that instead`);
  // A real run first takes back what the former manifests have changed, and fails afterwards.
  const isForeseen = run.options.dryRun && kept.migration.external === undefined;
  if (isForeseen && (await liveVersionOf(run.context, kept.namespace, replacedIn(kept))) === null)
    refuse(`the database was migrated to ${successorText(kept)}, which has been deleted. Apply its manifests again`);
  found.to = successorText(kept);
  found.keptVolumes = [setName(kept)];
  return { profile: null, confirmsLater: true, steps: [checkStep(run, found, kept)] };
}

async function plan(run: MigrationRun, interrupted: ChangeState | undefined, found: Findings): Promise<Planned> {
  const { context, options } = run;
  const set = await liveSource(run);
  const kept = await keptBy(run);
  const hasCutOver = detailsOf(interrupted, 'migrate') !== undefined && interrupted!.keptVolumes.length > 0;
  if (hasCutOver) found.backup = backupIn(interrupted);
  if (kept && (hasCutOver || set === null || (await isReapplied(run, set, kept)))) return planCheck(run, kept, found);
  if (set === null) refuse(`namespace ${options.namespace} has no ${subjectOf(options)}`);
  checkNotMigrated(await setsIn(context, options.namespace), set);
  await checkPermissions(run);
  const source = await readSource(run, set);
  const service = serviceOf(options);
  const parts = service === undefined ? await newParts(run, source) : [];
  const next = parts[0]?.workload;
  const staysPut = next !== undefined && hasSameLayout(set, next) && deepEqual(set.spec.selector, next.spec.selector);
  if (staysPut && kept) return planCheck(run, kept, found);
  if (staysPut)
    refuse(
      `the new ${subjectOf(options)} keeps its data where it is, so it needs no migration. For another version, see perdure upgrade`,
    );
  await checkSource(run, source);
  const method = await (service === undefined ? toManifests(run, source, parts) : toServer(run, source, service));
  return planMigration({ run, source, method, found });
}

/** Waits until the source of a failed cut-over serves again, or names the way back from the new server. */
async function afterFailure(run: MigrationRun, failed: ChangeState): Promise<void> {
  const { context, options, journal } = run;
  const [kept] = journal.state.keptVolumes;
  if (kept !== undefined)
    return context.warn(
      'unfinished',
      `the new server stays in service, since clients may have written to it. Run this command again to finish its check. To go back without those writes: ${volumesCommand('use', kept, options.namespace)}`,
    );
  if (cutOverIn(failed) === undefined || context.signal.aborted) return;
  const why = await whySourceIsDown(run).catch(({ message }: Error) => message);
  if (why !== undefined) context.warn('unfinished', `${subjectOf(options)} is not seen to serve again: ${why}`);
}

/**
 * Backs a database up, rehearses its migration on a copy, and then migrates it. After an interruption, repeat the call.
 * @throws OperationError
 */
export async function migrate(options: MigrateOptions, context: OperationContext): Promise<MigrateResult> {
  const { manifests, to, kind } = options;
  if ((serviceOf(options) === undefined) === (manifests === undefined))
    throw new OperationError('pass either the new manifests with -f, or a running server with --to svc/NAME');
  if (options.rehearseOnly && !rehearses(options))
    throw new OperationError('--rehearse-only needs the backup and the rehearsal');
  const found: Findings = {};
  const result = await runChange(context, options, {
    details: { operation: 'migrate', backup: undefined },
    command: commandLine(`migrate ${subjectOf(options)}${manifests ? ' -f FILE' : ''}`, options, { to }),
    async plan(given, interrupted) {
      const run = Object.assign(given, { options });
      return {
        ...(await plan(run, interrupted, found)),
        finish: settle,
        afterFailure: (_, failed) => afterFailure(run, failed),
      };
    },
  });
  return { ...result, ...(kind && { kind }), differences: [], ...found };
}
