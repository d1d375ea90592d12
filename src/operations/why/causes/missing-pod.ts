import { cause } from '../../base/cause.ts';
import { missingMember } from '../../base/facts/creation.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { reason } from '../../base/reason.ts';
import { CHECK_CONTROLLER_MANAGER } from '../fixes.ts';

/** How long the StatefulSet controller is given to process a new StatefulSet. It normally acts within a second. */
const STUCK_AFTER_MS = 15_000;

/** The StatefulSet's next pod has not been created, and no other cause explains it. */
export const missingPod = cause({
  id: 'missing-pod',
  kind: 'StatefulSet',
  fallback: true,
  applies(set, world) {
    const pod = missingMember(setFacts(set, world), world)?.name;
    if (pod === undefined) return null;
    const { generation } = set.metadata;
    const { observedGeneration } = set.status;
    if (generation === observedGeneration || world.age(set) < STUCK_AFTER_MS)
      return {
        severity: 'waits',
        says: reason('PodNotCreatedYet', { pod }, (p) => `pod ${p.pod} does not exist and is next to be created`),
      };
    return {
      severity: 'blocks',
      says: reason(
        'GenerationNotObserved',
        { pod, generation, observedGeneration },
        (p) =>
          `pod ${p.pod} does not exist, and the controller has not processed the latest change (generation ${p.generation}, observedGeneration ${p.observedGeneration ?? 'unset'})`,
      ),
      rule: {
        text: 'The StatefulSet controller records the last generation of the spec that it has processed.',
        source: 'status.observedGeneration',
      },
      ways: [CHECK_CONTROLLER_MANAGER],
    };
  },
});
