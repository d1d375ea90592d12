import { PODS } from '../../../client/resources.ts';
import { isReady } from '../../base/facts/pod-facts.ts';
import type { Pod } from '../../base/observed.ts';
import { nullIfMissing } from '../manifests.ts';
import { stateOf } from '../pods/stuck.ts';
import { untilPod } from '../pods/wait.ts';
import { CheckFailed } from './checks.ts';
import type { Run } from './run.ts';

/**
 * How long to wait for each replica to become Ready. This is long enough to see a crash loop. A replica that is copying
 * a large database can take longer, and the restore then continues with a warning.
 */
const WATCH_MS = 90_000;

/**
 * Checks that the replicas start after the first member has been restored. This matters because a leader with
 * synchronous replicas accepts no writes until they join.
 */
export async function checkMembers({ context, target, found, patienceMs }: Run): Promise<void> {
  const { namespace, set } = target;
  const { name: owner } = set.metadata;
  const { replicas = 1, ordinals } = set.spec;
  const check = { name: 'members', proves: 'placement' } as const;
  for (let index = 1; index < replicas; index++) {
    const name = `${owner}-${(ordinals?.start ?? 0) + index}`;
    try {
      await untilPod(context, { namespace, name, owner, withinMs: WATCH_MS, patienceMs, holds: isReady });
    } catch (error) {
      context.signal.throwIfAborted();
      const pod = (await context.client.get({ ...PODS, namespace }, name).catch(nullIfMissing)) as Pod | null;
      if (stateOf(pod, []).state === 'failed') {
        context.warn(`synchronous commits may wait until ${name} has joined`);
        throw new CheckFailed([...found.checks, { ...check, result: 'failed', detail: (error as Error).message }]);
      }
      const detail = `${name} is not Ready yet, and synchronous commits may wait for it. See: perdure why sts/${owner} -n ${namespace}`;
      found.checks.push({ ...check, result: 'unknown', detail });
      return context.warn(detail);
    }
  }
  found.checks.push({ ...check, result: 'passed', detail: `all ${replicas} members are Ready` });
}
