// Checks, before anything is created, that the quotas have room for the pods and claims of a restore in place.

import type { KubeObject } from '../../../schema/object.ts';
import { OperationError } from '../../base/context.ts';
import { demandOf, whyNoRecordsFit, whyNoRestartFits, whyOverQuota } from '../../custody/quota.ts';
import { Movers } from '../../movers/mover.ts';
import { admittedWithin, exceedsQuota } from '../../workload/pods/admit.ts';
import { bySize } from '../../workload/pods/sizes.ts';
import { loaderPod } from './loader.ts';
import type { Run, Staging } from './run.ts';

type Planned = Omit<Run, 'journal'>;

/** How long a quota may go on counting a pod that is gone. */
const RECOUNT_MS = 10_000;
/** The new volumes and the old ones each have a record. */
const SWAPPED_SETS = 2;

/** A loader that runs beside the members may be smaller than they are. Any other takes a member's place. */
export const admittedLoader = (
  { context, target, staging }: Omit<Run, 'journal'>,
  pod: KubeObject,
  patienceMs: number,
): Promise<KubeObject> => admittedWithin(context, target.set, staging ? bySize(pod) : [pod], patienceMs);

/** Movers that can only be asked what the namespace admits. */
export const plannedMovers = ({ context, target, moverImage }: Planned): Movers => {
  const journal = { state: { token: 'check', startedAt: '', created: [] }, save: async () => {} };
  return new Movers({ context, journal }, target.set, { moverImage, pendingTimeoutMs: RECOUNT_MS }, null);
};

/** Other rejections are left to the restore, which first creates what the pods need, such as their ServiceAccount. */
async function whyNoHelper(run: Planned): Promise<string | undefined> {
  const { context, target } = run;
  const { commands, profile } = target;
  try {
    if (target.volumes.length > 0) await plannedMovers(run).admit();
    if (commands && profile) await admittedLoader(run, loaderPod({ ...target, profile }), RECOUNT_MS);
  } catch (error) {
    context.signal.throwIfAborted();
    if (exceedsQuota(error)) return (error as Error).message;
  }
  return undefined;
}

/** @throws OperationError */
export async function checkRoom(run: Planned, { claims }: Staging): Promise<void> {
  const { context, target } = run;
  const { namespace } = target;
  const ofClaims = await whyOverQuota(context, namespace, claims.map(demandOf));
  if (ofClaims !== undefined)
    throw new OperationError(
      `nothing was changed, because its claims cannot have second volumes (exceeded quota: ${ofClaims}). Release what earlier restores have kept (perdure volumes kept -n ${namespace}), raise the quota, or pass --overwrite`,
    );
  const ofRecords = await whyNoRecordsFit(context, { namespace, name: target.set.metadata.name ?? '' }, SWAPPED_SETS);
  if (ofRecords !== undefined) throw new OperationError(`nothing was changed: ${ofRecords}. Raise the quota`);
  const ofPods = await whyNoHelper(run);
  if (ofPods !== undefined)
    throw new OperationError(
      `nothing was changed, because not even the smallest pod that could load the backup fits beside the workload: ${ofPods}. Raise the quota, or pass --overwrite, which stops the workload first`,
    );
}

/** An overwrite stops the members first, and its helpers take their place. @throws OperationError */
export async function checkRoomToOverwrite({ context, target }: Planned): Promise<void> {
  const why = await whyNoRestartFits(context, target.namespace);
  if (why !== undefined) throw new OperationError(`nothing was changed: ${why}. Raise the quota`);
}
