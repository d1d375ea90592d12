import { cause } from '../../base/cause.ts';
import { deletePod } from '../../base/commands.ts';
import { isAvailable, isTerminating } from '../../base/facts/pod-facts.ts';
import { memberSubject, setFacts } from '../../base/facts/set-facts.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { listedAre, namesOf } from '../../base/text.ts';

/**
 * A scale-down is held up by the next pod to be removed (stateful_set_control.go). Either that pod is still
 * terminating, or it is unhealthy and so is another pod that is due for removal.
 */
export const condemnedWait = cause({
  id: 'condemned-wait',
  kind: 'StatefulSet',
  applies(set, world) {
    const facts = setFacts(set, world);
    const [first, ...rest] = facts.condemned;
    if (first === undefined || facts.blocker !== null) return null;
    const pod = first.metadata.name ?? '';
    const next = [memberSubject(facts, pod)];
    if (isTerminating(first))
      return {
        severity: 'follows',
        says: reason(
          'ScaleDownWaiting',
          { pod, remaining: facts.ordered ? namesOf(rest) : [] },
          (p) =>
            `the scale-down is waiting for ${p.pod} to terminate${p.remaining.length === 0 ? '' : `; ${listedAre(p.remaining)} next`}`,
        ),
        rule: {
          text: 'A scale-down deletes pods from the highest ordinal down. Their claims are kept unless the retention policy is Delete.',
          source: 'spec.replicas, spec.persistentVolumeClaimRetentionPolicy',
        },
        next,
      };
    const unhealthy = facts.condemned.filter((each) => !isAvailable(each, facts.minReadySeconds, world.now));
    if (!facts.ordered || unhealthy.length < 2 || unhealthy[0] !== first) return null;
    return {
      severity: 'blocks',
      says: reason(
        'ScaleDownBlocked',
        { pod, unhealthy: namesOf(unhealthy) },
        (p) => `the scale-down is stuck at ${p.pod} because ${listedAre(p.unhealthy)} unhealthy`,
      ),
      rule: {
        text: 'With OrderedReady, a scale-down deletes an unhealthy pod only if no lower ordinal is unhealthy.',
        source: 'spec.podManagementPolicy',
      },
      ways: [
        fix(`delete ${pod}; it is outside the replica range, so it is not recreated`, deletePod(facts.namespace, pod)),
      ],
      next,
    };
  },
});
