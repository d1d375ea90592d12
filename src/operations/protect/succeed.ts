// Makes a recovered database the only writer of its history.

import type { KubeObject } from '../../schema/object.ts';
import type { Backup } from '../backup/format.ts';
import { namesakesOf } from '../backup/history/histories.ts';
import { clusterOf } from '../backup/history/lineage.ts';
import { Histories } from '../backup/history/rivals.ts';
import { takeOver } from '../backup/history/takeovers.ts';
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

/**
 * Marks the source as replaced, once it is known to be gone. If an empty database was installed in the meantime, it is
 * marked too, and its backups age out by the usual rules.
 * @throws OperationError if the source is still running
 */
export async function succeedSource(context: Context, { stored, order, silence }: RecoveryPlan): Promise<void> {
  const [store, { backup }] = [presentOf(stored.store), stored];
  const { namespace, name } = order;
  if (silence === undefined && !stored.address.startsWith('pvc:')) return;
  const uid = lastingUid(await context.client.get<KubeObject>({ ...resourceOf(order), namespace }, name));
  if (silence !== undefined) await confirmSilence(context, stored, silence.before, silence.deadline, uid);
  context.report({ kind: 'step', step: TAKE_OVER.name, description: TAKE_OVER.description });
  try {
    const histories = new Histories(await namesakesOf(store, backup), [], [], undefined);
    const cluster = await clusterOf(context, namespace);
    const isHere = ({ spec }: Backup): boolean => cluster !== undefined && spec.cluster === cluster;
    const standIns = histories.all.filter((own) => own.every(isHere) && histories.isStandIn(own, [backup])).flat();
    // After a mass deletion, only the earlier versions show who else has had this history.
    const earlier = new Histories(
      store === stored.store ? [] : await namesakesOf(stored.store, backup),
      [],
      [],
      undefined,
    );
    const replaced = [
      backup,
      ...[histories, earlier].flatMap((each) => each.relativesOf([backup]).flat()),
      ...standIns,
    ];
    await takeOver(store, { statefulSet: name, uid }, replaced, context.clock.now());
    const listing = await store.list(name);
    for (const { metadata } of standIns)
      if (!listing.get(metadata.name)?.includes(ACCEPTED))
        await store.replace(metadata.name, ACCEPTED, `${stored.name}\n`);
  } catch (error) {
    context.signal.throwIfAborted();
    // The Jobs may have credentials that can write, and backups must resume.
    context.warn(
      `the source could not be marked as replaced (${(error as Error).message}). With write access to the store, run "perdure backup" once with --take-over`,
    );
  }
}
