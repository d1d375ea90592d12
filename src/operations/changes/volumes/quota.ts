import { PERSISTENT_VOLUME_CLAIMS } from '../../../client/resources.ts';
import type { PersistentVolumeClaim } from '../../base/observed.ts';
import { type Demand, demandOf, whyOverQuota } from '../../custody/quota.ts';
import { parkedClaim } from '../../custody/swap/bindings.ts';
import { whyNoNewVolumes } from '../../custody/swap/preflight.ts';
import { type Run, refuse } from '../change.ts';

/** @throws OperationError if these additional claims and storage do not fit the namespace's ResourceQuotas */
export async function checkQuota({ context, options: { namespace } }: Run, demands: readonly Demand[]): Promise<void> {
  const why = await whyOverQuota(context, namespace, demands);
  if (why !== undefined) refuse(why);
}

/** @throws OperationError if these claims cannot get new volumes while the old volumes still exist */
export async function checkNewClaims(run: Run, claims: readonly PersistentVolumeClaim[]): Promise<void> {
  const {
    context,
    options: { namespace },
  } = run;
  const why = await whyNoNewVolumes(context, namespace, claims);
  if (why !== undefined) refuse(`new volumes are needed, but ${why}`);
  await checkQuota(run, claims.map(demandOf));
  for (const claim of claims)
    await context.client
      .create({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, parkedClaim(claim, 'check-new'), { dryRun: true })
      .catch((error: Error) => refuse(error.message));
}
