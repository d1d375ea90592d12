import { isInScope, usageOf } from '../../api/shared/quota-usage.ts';
import { formatQuantity, quantityMilli, quantityOf, quantityValue } from '../../base/quantity.ts';
import { CONFIG_MAPS, RESOURCE_QUOTAS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Context } from '../base/context.ts';
import { whyNoPodFits } from '../base/facts/pod-quota.ts';
import type { PersistentVolumeClaim, ResourceQuota } from '../base/observed.ts';
import { nullIfMissing, unlessForbidden } from '../base/reads.ts';
import { ledgerName } from '../base/recorded-loss.ts';
import type { Place } from './ledger.ts';
import { requestOf } from './swap/bindings.ts';

export interface Demand {
  readonly storageClass: string | undefined;
  readonly bytes: number;
  readonly claims: number;
}

const STORAGE_RESOURCE =
  /^(?:(.+)\.storageclass\.storage\.k8s\.io\/|count\/)?(requests\.storage|persistentvolumeclaims)$/;

function whyExceeded({ metadata, status }: ResourceQuota, demands: readonly Demand[]): string | undefined {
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

export const demandOf = (claim: PersistentVolumeClaim): Demand => ({
  storageClass: claim.spec.storageClassName,
  bytes: quantityValue(requestOf(claim)),
  claims: 1,
});

export const quotasIn = async ({ client }: Context, namespace: string): Promise<readonly ResourceQuota[]> =>
  (await client.list<ResourceQuota>({ ...RESOURCE_QUOTAS, namespace }).catch(unlessForbidden))?.items ?? [];

const POD = { group: '', plural: 'pods' };

/**
 * Why `pods` together do not fit a quota, once the `stopped` pods have ended. Those still exist, so `count/pods` goes on
 * counting them. All pods must have the defaults of admission.
 */
export function whyPodsExceed(
  quota: ResourceQuota,
  pods: readonly KubeObject[],
  stopped: readonly KubeObject[],
): string | undefined {
  const ended = stopped.map((pod) => ({ ...pod, status: { phase: 'Succeeded' } }));
  for (const [key, hard] of Object.entries<string>(quota.status?.hard ?? {})) {
    const total = (all: readonly KubeObject[]): number =>
      all
        .filter((pod) => isInScope(quota, POD, pod))
        .reduce((sum, pod) => sum + quantityMilli(usageOf(POD, pod, 0)[key] ?? '0'), 0);
    const used = quota.status.used?.[key] ?? '0';
    if (total(pods) > 0 && quantityMilli(used) + total([...pods, ...ended]) - total(stopped) > quantityMilli(hard))
      return `ResourceQuota ${quota.metadata.name} limits ${key} to ${hard}, and ${used} is used`;
  }
  return undefined;
}

export const whyNoRestartFits = async (context: Context, namespace: string): Promise<string | undefined> =>
  (await quotasIn(context, namespace)).flatMap((quota) => whyNoPodFits(quota) ?? [])[0];

/**
 * Why the additional claims and storage in `demands` together do not fit the namespace's ResourceQuotas. A dry run
 * cannot show that, because it checks only one request at a time.
 */
export const whyOverQuota = async (
  context: Context,
  namespace: string,
  demands: readonly Demand[],
): Promise<string | undefined> =>
  (await quotasIn(context, namespace)).flatMap((quota) => whyExceeded(quota, demands) ?? [])[0];

/** Why `more` ConfigMaps do not fit the namespace's ResourceQuotas. */
async function whyNoConfigMapsFit(context: Context, namespace: string, more: number): Promise<string | undefined> {
  for (const { metadata, status } of await quotasIn(context, namespace))
    for (const key of ['configmaps', 'count/configmaps']) {
      const hard = status?.hard?.[key];
      const used = status?.used?.[key] ?? '0';
      if (hard !== undefined && quantityValue(used) + more > quantityValue(hard))
        return `ResourceQuota ${metadata.name} limits ${key} to ${hard}; ${used} is used, and ${more} more is needed`;
    }
  return undefined;
}

/** Why a quota has no room for an operation's journal, and for the records of the volumes that it keeps. */
export async function whyNoRecordsFit(context: Context, place: Place, volumeSets: number): Promise<string | undefined> {
  const { namespace } = place;
  const ledger = () => context.client.get({ ...CONFIG_MAPS, namespace }, ledgerName(place)).catch(nullIfMissing);
  const needsLedger = volumeSets > 0 && (await ledger()) === null;
  const why = await whyNoConfigMapsFit(context, namespace, 1 + volumeSets + Number(needsLedger));
  return why && `this command keeps its records in ConfigMaps, but ${why}`;
}
