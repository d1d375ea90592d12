// A copy to another node takes two movers, and a quota may have room for only one beside the members.
import type { KubeObject } from '../../../schema/object.ts';
import type { Member } from '../../base/facts/set-facts.ts';
import { quotasIn, whyPodsExceed } from '../../custody/quota.ts';
import type { Movers } from '../../movers/mover.ts';
import { scheduledJobPods } from '../../workload/pods/admit.ts';
import { type Run, refuse } from '../change.ts';
import { type Relocation, staysPut } from './relocate.ts';

/**
 * Why the mover that reads a member's old volumes has to wait for the member's place in a quota. Undefined if it need
 * not wait.
 * @throws OperationError if that place is not enough
 */
export async function whyReaderWaits(
  run: Run,
  movers: Movers,
  { name, pod }: Pick<Member, 'name' | 'pod'>,
  relocation: Relocation,
): Promise<string | undefined> {
  const { context, options } = run;
  if ((await quotasIn(context, options.namespace)).length === 0) return undefined;
  if (!relocation.isOffline && pod?.spec.nodeName && (await staysPut(run, relocation))) return undefined;
  const pair = await movers.pair().catch((error: Error) => refuse(error.message));
  const [quotas, jobs] = await Promise.all([
    quotasIn(context, options.namespace),
    scheduledJobPods(context, options.namespace),
  ]);
  const whyExceeded = (stopped: readonly KubeObject[]): string | undefined =>
    quotas.flatMap((quota) => whyPodsExceed(quota, pair, [...jobs, ...stopped]) ?? [])[0];
  const whyNever = whyExceeded(pod === null ? [] : [pod]);
  if (whyNever !== undefined)
    refuse(`the copy needs two mover pods, which do not fit even while ${name} is down: ${whyNever}. Raise the quota`);
  return whyExceeded([]);
}

export const offlineRisk = (why: string): string =>
  `all data is copied while its member is down, because a second mover does not fit before that: ${why}`;
