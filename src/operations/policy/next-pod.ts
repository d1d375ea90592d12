// Finds what would keep a stopped member from getting a new pod. That costs availability and no data, so what may not
// be read is passed over.
import type { Client } from '../../client/client.ts';
import { CONFIG_MAPS, RESOURCE_QUOTAS, SECRETS, SERVICE_ACCOUNTS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { whyNoPodFits } from '../base/facts/pod-quota.ts';
import { referencesOf } from '../base/facts/references.ts';
import type { StatefulSet } from '../base/observed.ts';
import { nullIfMissing, unlessForbidden } from '../base/reads.ts';
import type { SideEffects } from '../databases/restart/driver.ts';

const RESOURCES = { ConfigMap: CONFIG_MAPS, Secret: SECRETS, ServiceAccount: SERVICE_ACCOUNTS };

export async function byNextPod(client: Client, namespace: string, set: StatefulSet): Promise<SideEffects> {
  const dangers: string[] = [];
  const notes: string[] = [];
  for (const { kind, name, key } of referencesOf(set).filter(({ optional }) => !optional)) {
    const found = await client
      .get<KubeObject>({ ...RESOURCES[kind], namespace }, name)
      .catch((error: unknown) => (isStatus(error, 'Forbidden') ? undefined : nullIfMissing(error)));
    if (found === undefined)
      notes.push(`you may not read ${kind} ${name}, so it is not known whether a new pod can start`);
    else if (found === null) dangers.push(`a new pod needs ${kind} ${name}, which does not exist`);
    else if (key !== undefined && !Object.hasOwn({ ...(found.data as object), ...(found.binaryData as object) }, key))
      dangers.push(`a new pod needs the key ${key} of ${kind} ${name}, which does not exist`);
  }
  const quotas = await client.list<KubeObject>({ ...RESOURCE_QUOTAS, namespace }).catch(unlessForbidden);
  return {
    dangers: [...dangers.slice(0, 1), ...(quotas?.items ?? []).flatMap((each) => whyNoPodFits(each) ?? [])],
    notes,
  };
}
