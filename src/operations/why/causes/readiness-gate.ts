import { cause } from '../../base/cause.ts';
import { conditionOf, isReady } from '../../base/facts/pod-facts.ts';
import { isLive } from '../../base/facts/pod-gates.ts';
import { reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { listedAre, plural } from '../../base/text.ts';
import { describeFix } from '../fixes.ts';

/** All containers are ready, but a readiness gate is not. */
export const readinessGate = cause({
  id: 'readiness-gate',
  kind: 'Pod',
  applies(pod, world) {
    if (!isLive(pod, world) || isReady(pod) || conditionOf(pod, 'ContainersReady')?.status !== 'True') return null;
    const gates = (pod.spec.readinessGates ?? [])
      .map(({ conditionType }) => conditionType)
      .filter((type) => conditionOf(pod, type)?.status !== 'True');
    if (gates.length === 0) return null;
    return {
      severity: 'blocks',
      says: reason(
        'ReadinessGatesNotReady',
        { gates },
        (p) => `the containers are ready, but readiness ${plural(p.gates, 'gate')} ${listedAre(p.gates)} not True`,
      ),
      rule: {
        text: 'A pod with readiness gates is Ready only after an external controller has set each of those conditions to True.',
        source: 'spec.readinessGates, KEP-580',
      },
      ways: [
        describeFix(subjectOf('Pod', pod), 'check the conditions, and that the controller that sets them is running'),
      ],
    };
  },
});
