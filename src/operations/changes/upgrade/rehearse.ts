// Backs a workload up, and rehearses its upgrade on a temporary copy. The rehearsal runs as a restore test: the old
// image loads the backup, and the new image then starts on the loaded data.

import { NAMESPACES, SECRETS, STATEFUL_SETS } from '../../../client/resources.ts';
import { backup } from '../../backup/backup.ts';
import { Execution } from '../../backup/restore/execution.ts';
import { type Plan, planOf } from '../../backup/restore/plan.ts';
import { requestOf } from '../../backup/restore/request.ts';
import type { RestoreResult } from '../../backup/restore/result.ts';
import type { DatabaseRun, Run as Restore } from '../../backup/restore/run.ts';
import { restoredMember } from '../../backup/restore/start.ts';
import type { Step as RestoreStep } from '../../backup/restore/steps.ts';
import type { BackupStore } from '../../backup/stores/store.ts';
import { type Context, failedTo, forward, OperationError, type Progress } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { isHarm, noted } from '../../base/warning.ts';
import { refuseUnlessAccepted } from '../../custody/risks.ts';
import { backupMethodOf } from '../../databases/backup-methods.ts';
import { storesPeers } from '../../databases/file-copies.ts';
import { compare } from '../../databases/upgrade-paths.ts';
import { findLeader } from '../../workload/leader.ts';
import { typed } from '../../workload/objects.ts';
import { permissions } from '../../workload/permissions.ts';
import type { Member } from '../../workload/transfer/member.ts';
import type { WorkloadKind } from '../../workload/workload.ts';
import type { Run, Step, Work } from '../change.ts';
import { backupIn, detailsOf, saveDetails } from '../change-record.ts';
import type { View } from '../gate/view.ts';
import { finalize } from './finalize.ts';
import type { UpgradeOptions } from './options.ts';
import { checkTaggedVersion } from './rolling.ts';

type Safeguards = Omit<UpgradeOptions, 'image'> & { readonly kind?: WorkloadKind | undefined };

interface Rehearsal {
  /** The release series that the copy must report. */
  readonly series: string | undefined;
  upgraded(set: StatefulSet): StatefulSet;
  /** Converts the loaded files. The conversion gives the database a new ID. */
  convert?(run: Restore): Promise<void>;
  /** Runs on the upgraded copy before its data is checked. */
  readonly repair?: ((copy: Member) => Promise<unknown>) | undefined;
}

/** Reports the progress of a backup or restore as details of a single upgrade step. */
export const asDetail =
  (context: Context) =>
  (progress: Progress): void => {
    if (progress.kind === 'warning') forward(context, progress);
    else context.report(progress.kind === 'step' ? { kind: 'waiting', reason: progress.description } : progress);
  };

async function finalizeCopy({ context, target }: Restore, image: string, series: string | undefined): Promise<void> {
  const { namespace, profile, commands } = target;
  if (profile === undefined || commands === undefined || series === undefined) return;
  const set = typed(await context.client.get({ ...STATEFUL_SETS, namespace }, target.set.metadata.name ?? ''));
  const { version } = (await findLeader(context, set, profile)).facts;
  if (version === null || compare(version, series) !== 0)
    throw new OperationError(`the image runs version ${version ?? 'unknown'}, not ${series}`);
  checkTaggedVersion('the copy', version, { image, series });
  await finalize(context, [set], profile, series);
}

/** Plans a restore test of a backup, by default of the one that this change has taken. */
export async function planTest(run: Run, options: Safeguards, address = backupIn(run.journal.state)!): Promise<Plan> {
  const context = { ...run.context, report: asDetail(run.context) };
  const { store, keyFile, moverImage, pendingTimeoutMs } = options;
  const saved = typeof store === 'object' ? { store, name: address.replace(/.*[/:\\]/, '') } : address;
  const request = await requestOf(context, { backup: saved, test: true, keyFile, moverImage, pendingTimeoutMs });
  return planOf(context, request);
}

export async function runTest(plan: Plan): Promise<RestoreResult> {
  const execution = new Execution(plan);
  await execution.advance().catch(async (error: unknown) => {
    await execution.abort();
    throw error;
  });
  const result = await execution.finish();
  await execution.sweep();
  const { staysStopped } = plan.run.target;
  if (staysStopped !== undefined)
    throw new OperationError(`the copy was not started, because ${staysStopped}. To go without, pass --no-rehearsal`);
  return result;
}

async function rehearse(run: Run, options: UpgradeOptions, rehearsal: Rehearsal): Promise<void> {
  const { series, upgraded, convert, repair } = rehearsal;
  const plan = await planTest(run, options);
  const { target } = plan.run;
  const upgrade: RestoreStep = {
    name: 'upgrade',
    description: 'upgrade the copy',
    async run(restore) {
      await convert?.(restore);
      target.set = upgraded(target.set);
    },
  };
  // If data is loaded in the member's own pod, that pod needs the new image from the start.
  if (target.storage.loadsInMember) target.set = upgraded(target.set);
  const confirm: RestoreStep = {
    name: 'finalize',
    description: "check the copy's version",
    async run(restore) {
      await finalizeCopy(restore, options.image, series);
      await repair?.(restoredMember(restore as DatabaseRun));
    },
  };
  const starting = plan.starting.flatMap((step) => (step.name === 'start' ? [upgrade, step, confirm] : step));
  const { evidence } = await runTest({ ...plan, starting, run: { ...plan.run, isConverted: convert !== undefined } });
  if (evidence === 'none')
    run.context.warn('fallback', 'the upgraded copy started, but its contents could not be checked');
}

export function backupStep(store: string | BackupStore, options: Safeguards, unchanged: string): Step {
  const { namespace, name, kind, keyFile, withSecrets, moverImage, pendingTimeoutMs } = options;
  return {
    name: 'backup',
    description: `back up to ${typeof store === 'string' ? store : store.address('')}`,
    async run({ context, journal }) {
      const order = { namespace, name, kind, store, keyFile, withSecrets, moverImage, pendingTimeoutMs };
      const harms: string[] = [];
      const onProgress = (progress: Progress): void => {
        if (progress.kind === 'warning' && isHarm(progress.category)) harms.push(progress.message);
        else asDetail(context)(progress);
      };
      const { path } = await backup({ ...order, accept: options.accept }, { ...context, onProgress }).catch(
        failedTo(
          context,
          `${unchanged}. Unless you run perdure backup yourself and pass --no-backup, it needs this backup`,
        ),
      );
      for (const harm of harms)
        refuseUnlessAccepted(context, 'partial-backup', `${unchanged}, because of its backup: ${harm}`);
      await saveDetails({ journal }, detailsOf(journal.state, 'migrate') ? 'migrate' : 'upgrade', { backup: path });
    },
  };
}

/** Plans the backup and the rehearsal, which both run before any member is changed. */
export function planSafeguards(
  { set, snapshot: { profile } }: View,
  options: UpgradeOptions,
  rehearsal: Rehearsal,
): Work {
  const { namespace, name, store } = options;
  if (store === false) return { steps: [], risks: noted('accepted', ['there is no backup and no rehearsal']) };
  const unchanged = `sts/${name} was not changed`;
  const save = backupStep(store, options, unchanged);
  const method = backupMethodOf(profile);
  const partial = method?.partial;
  if (partial !== undefined)
    return {
      steps: [save],
      risks: noted('fallback', [
        `the backup has only ${partial.has} and no ${partial.lacks}, and there is no rehearsal`,
      ]),
    };
  if (options.rehearsal === false || method?.needsAllMembers('test'))
    return { steps: [save], risks: noted('accepted', ['there is no rehearsal, and the backup is not tested']) };
  if (method === undefined && storesPeers(typed(set), profile))
    return {
      steps: [save],
      risks: noted('fallback', [
        "there is no rehearsal, because a copy of the files could join this database's members",
      ]),
    };
  const test: Step = {
    name: 'rehearse',
    description: 'restore the backup in a temporary namespace, upgrade that copy, and check its data',
    run: (run) =>
      rehearse(run, options, rehearsal).catch(failedTo(run.context, `${unchanged}, because the rehearsal failed`)),
  };
  return {
    steps: [save, test],
    needs: [...permissions(NAMESPACES, 'create', 'delete'), ...permissions({ ...SECRETS, namespace }, 'get')],
  };
}
