import { formatQuantity, quantityOf, quantityValue } from '../../../base/quantity.ts';
import { PERSISTENT_VOLUME_CLAIMS, RESOURCE_QUOTAS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { unlessForbidden } from '../../backup/manifests.ts';
import { parkedClaim } from '../../backup/swap/bindings.ts';
import { whyNoNewVolumes } from '../../backup/swap/preflight.ts';
import { type Run, refuse } from '../change.ts';

interface Demand {
  readonly storageClass: string | undefined;
  readonly bytes: number;
  readonly claims: number;
}

const STORAGE_RESOURCE =
  /^(?:(.+)\.storageclass\.storage\.k8s\.io\/|count\/)?(requests\.storage|persistentvolumeclaims)$/;

function whyExceeded({ metadata, status }: KubeObject, demands: readonly Demand[]): string | undefined {
  for (const [key, hard] of Object.entries<string>(status?.hard ?? {})) {
    const [, storageClass, resource] = STORAGE_RESOURCE.exec(key) ?? [];
    const counted = demands.filter((each) => resource && (storageClass ?? each.storageClass) === each.storageClass);
    const more = counted.reduce((sum, each) => sum + (resource === 'requests.storage' ? each.bytes : each.claims), 0);
    const used = status.used?.[key] ?? '0';
    if (more > 0 && quantityValue(used) + more > quantityValue(hard))
      return `ResourceQuota ${metadata.name} limits ${key} to ${hard}; ${used} is used, and ${formatQuantity(quantityOf(more, 'BinarySI'))} more is needed`;
  }
  return undefined;
}

/**
 * Checks that the additional claims and storage in `demands` together fit the namespace's ResourceQuotas. A dry run
 * cannot show that, because it checks only one request at a time.
 * @throws OperationError
 */
export async function checkQuota({ context, options: { namespace } }: Run, demands: readonly Demand[]): Promise<void> {
  const quotas = await context.client.list<KubeObject>({ ...RESOURCE_QUOTAS, namespace }).catch(unlessForbidden);
  const [why] = (quotas?.items ?? []).flatMap((quota) => whyExceeded(quota, demands) ?? []);
  if (why !== undefined) refuse(why);
}

/** @throws OperationError if these claims cannot get new volumes while the old volumes still exist */
export async function checkNewClaims(run: Run, claims: readonly KubeObject[]): Promise<void> {
  const {
    context,
    options: { namespace },
  } = run;
  const why = await whyNoNewVolumes(context, namespace, claims);
  if (why !== undefined) refuse(`new volumes are needed, but ${why}`);
  await checkQuota(
    run,
    claims.map(({ spec }) => ({
      storageClass: spec.storageClassName,
      bytes: quantityValue(spec.resources.requests.storage),
      claims: 1,
    })),
  );
  for (const claim of claims)
    await context.client
      .create({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, parkedClaim(claim, 'check-new'), { dryRun: true })
      .catch((error: Error) => refuse(error.message));
}
