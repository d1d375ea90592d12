// Makes a recovered database the only writer of its history.

import type { KubeObject } from '../../schema/object.ts';
import type { Backup } from '../backup/format.ts';
import { namesakesOf } from '../backup/history/histories.ts';
import { clusterOf } from '../backup/history/lineage.ts';
import { Histories } from '../backup/history/rivals.ts';
import { takeOver } from '../backup/history/takeovers.ts';
import type { BackupStore } from '../backup/stores/store.ts';
import { ACCEPTED, presentOf } from '../backup/stores/store.ts';
import type { Context, PlannedStep } from '../base/context.ts';
import { lastingUid } from '../base/set-identity.ts';
import { resourceOf } from '../workload/workload.ts';
import type { RecoveryPlan } from './recovery-plan.ts';
import { confirmSilence } from './source-silence.ts';

export const TAKE_OVER: PlannedStep = {
  name: 'take-over',
  description: 'record in the store that the source is replaced',
};

const historiesIn = async (store: BackupStore, backup: Backup): Promise<Histories> =>
  new Histories(await namesakesOf(store, backup), [], [], undefined);

/** The backups of the databases that this cluster had in the place of the lost one. */
function standInsOf(
  histories: Histories,
  { stored: { backup }, replaces }: RecoveryPlan,
  cluster: string | undefined,
): readonly Backup[] {
  const relatives = histories.relativesOf([backup]);
  const isHere = ({ spec }: Backup): boolean => cluster !== undefined && spec.cluster === cluster;
  return histories.all
    .filter((own) => own.every(isHere) && !relatives.includes(own))
    .filter((own) => own[0]!.spec.uid === replaces || histories.isStandIn(own, [backup]))
    .flat();
}

/**
 * Marks the source as replaced, once it is known to be gone. If another database was installed in the meantime, it is
 * marked in any case, and its backups age out by the usual rules.
 * @throws OperationError if the source is still running
 */
export async function succeedSource(context: Context, plan: RecoveryPlan): Promise<void> {
  const { stored, order, silence } = plan;
  const [store, { backup }] = [presentOf(stored.store), stored];
  const { namespace, name } = order;
  const uid = lastingUid(await context.client.get<KubeObject>({ ...resourceOf(order), namespace }, name));
  if (silence !== undefined) {
    await confirmSilence(context, stored, silence.before, silence.deadline, { heir: uid, isServing: true });
    context.report({ kind: 'step', step: TAKE_OVER.name, description: TAKE_OVER.description });
  }
  try {
    const histories = await historiesIn(store, backup);
    const standIns = standInsOf(histories, plan, await clusterOf(context, namespace));
    // After a mass deletion, only the earlier versions show who else has had this history.
    const earlier = store === stored.store ? histories : await historiesIn(stored.store, backup);
    const sources = [backup, ...[histories, earlier].flatMap((each) => each.relativesOf([backup]).flat())];
    const replaced = [...(silence === undefined ? [] : sources), ...standIns];
    if (replaced.length === 0) return;
    await takeOver(store, { statefulSet: name, uid }, replaced, context.clock.now());
    const listing = await store.list(name);
    for (const { metadata } of standIns)
      if (!listing.get(metadata.name)?.includes(ACCEPTED))
        await store.replace(metadata.name, ACCEPTED, `${stored.name}\n`);
  } catch (error) {
    context.signal.throwIfAborted();
    // The Jobs may have credentials that can write, and backups must resume.
    context.warn(
      'next-step',
      `the source could not be marked as replaced (${(error as Error).message}). With write access to the store, run "perdure backup" once with --take-over`,
    );
  }
}
