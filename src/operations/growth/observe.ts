import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import type { Context } from '../base/context.ts';
import type { VolumeUsage } from '../base/evidence.ts';
import { claimNames } from '../base/facts/pod-facts.ts';
import type { Pod } from '../base/observed.ts';
import { claimsIn } from '../custody/swap/rebind.ts';
import { readNodeUsage } from '../why/inspect.ts';
import { podsIn } from '../workload/pods/claims.ts';
import type { GrowthFacts } from './decide.ts';
import { readUsageInPod } from './pod-usage.ts';
import { LIMIT_ANNOTATION } from './settings.ts';

/** Older usage figures are ignored. A kubelet measures volumes every one to two minutes. */
const MAX_AGE_MS = 5 * 60_000;

/** Reads the facts for a growth decision. Measures usage only if the set has automatic growth enabled. */
export async function observeGrowth(context: Context, set: KubeObject): Promise<GrowthFacts> {
  const { client, clock } = context;
  const { namespace = '', uid, annotations = {} } = set.metadata;
  const running = (await podsIn(context, namespace)).filter(
    ({ metadata, status }) =>
      status.phase === 'Running' && metadata.ownerReferences?.some((owner) => owner.uid === uid),
  );
  const byNode = new Map<string, Promise<readonly VolumeUsage[]>>();
  async function usageOf(pod: Pod, claim: string): Promise<VolumeUsage | undefined> {
    if (!(LIMIT_ANNOTATION in annotations)) return undefined;
    const { nodeName = '' } = pod.spec;
    const ofNode = byNode.get(nodeName) ?? readNodeUsage(client, clock, nodeName, MAX_AGE_MS);
    byNode.set(nodeName, ofNode);
    return ofNode.then(
      (all) => all.find((each) => each.namespace === namespace && each.claim === claim),
      (error: unknown) => (isStatus(error, 'Forbidden') ? readUsageInPod(context, pod, claim) : Promise.reject(error)),
    );
  }
  const readings = running.flatMap((pod) =>
    claimNames(pod).map(async (claim) => {
      const reading = await usageOf(pod, claim).then(
        (usage) => ({ usage }),
        ({ message }: Error) => ({ error: message }),
      );
      return [claim, reading] as const;
    }),
  );
  const mounted = new Map(await Promise.all(readings));
  return { set, mounted, claims: await claimsIn(context, namespace), now: clock.now() };
}
