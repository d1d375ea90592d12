import { cause } from '../../base/cause.ts';
import { crashingFollowers } from '../../base/facts/followers.ts';
import { isAvailable } from '../../base/facts/pod-facts.ts';
import { rolloutWaitsAt } from '../../base/facts/rollout.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import type { Pod } from '../../base/observed.ts';
import { type Reason, reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { listedAre, namesOf } from '../../base/text.ts';

const MAX_EXPLAINED = 3;

/**
 * Reports unavailable pods that the StatefulSet controller is not waiting for. For example, an OrderedReady set waits
 * for web-0, but web-2 is down too. With Parallel pod management, any pod can be reported here.
 */
export const unreadyPods = cause({
  id: 'unready-pods',
  kind: 'StatefulSet',
  applies(set, world) {
    const facts = setFacts(set, world);
    // Other causes already report the members in this list.
    const reported = [facts.blocker, rolloutWaitsAt(facts, world), ...crashingFollowers(facts)];
    const unavailable = facts.members
      .filter((member) => !reported.includes(member))
      .flatMap(({ pod }) => (pod === null || isAvailable(pod, facts.minReadySeconds, world.now) ? [] : [pod]));
    if (unavailable.length === 0) return null;
    return {
      severity: 'follows',
      says: podsUnavailable(unavailable),
      // With OrderedReady the blocking member matters most, so explain only one other pod.
      next: unavailable.slice(0, facts.ordered ? 1 : MAX_EXPLAINED).map((pod) => subjectOf('Pod', pod)),
    };
  },
});

export const podsUnavailable = (pods: readonly Pod[]): Reason =>
  reason('PodsUnavailable', { pods: namesOf(pods) }, (p) => `${listedAre(p.pods)} not available`);
