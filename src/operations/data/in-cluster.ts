import type { Client } from '../../client/client.ts';
import { StatusError } from '../../schema/status.ts';
import { isOwnedBy } from '../why/facts/owner.ts';
import type { Pod, StatefulSet } from '../why/observed.ts';
import { DATA_PROFILES, type DataProfile, profileOf } from './profile.ts';
import { PROFILES } from './profiles/index.ts';

/** The profiles of a cluster, and after them those that come with Perdure. */
export async function profilesIn(client: Client): Promise<readonly DataProfile[]> {
  // Few clusters have the kind, and few users may list it. Any other failure must not pass for "no profile": nobody would be asked.
  const own = await client.list(DATA_PROFILES).catch((error: unknown) => {
    if (error instanceof StatusError && [403, 404].includes(error.status.code ?? 0)) return { items: [] };
    throw error;
  });
  return [...own.items.flatMap((item) => profileOf(item) ?? []), ...PROFILES];
}

/** The pods of a set that can be asked. */
export const runningOf = (set: StatefulSet, pods: readonly Pod[]): readonly Pod[] =>
  pods.filter((pod) => pod.status.phase === 'Running' && isOwnedBy(pod, set));
