import { cause } from '../../base/cause.ts';
import { deletionRequestedAt } from '../../base/facts/pod-facts.ts';
import { isHeldByFinalizers } from '../../base/facts/pod-gates.ts';
import { subjectOf } from '../../base/subject.ts';
import { findFinalizerOwner, removeFinalizers } from '../fixes.ts';
import { FINALIZER_RULE, heldByFinalizers } from '../messages.ts';

/** The pod was deleted and is held by finalizers. */
export const podFinalizer = cause({
  id: 'pod-finalizer',
  kind: 'Pod',
  applies(pod, world) {
    if (!isHeldByFinalizers(pod, world)) return null;
    const subject = subjectOf('Pod', pod);
    return {
      severity: 'blocks',
      says: heldByFinalizers(subject, pod.metadata.finalizers ?? [], world.now - deletionRequestedAt(pod)),
      rule: FINALIZER_RULE,
      ways: [findFinalizerOwner(subject), removeFinalizers(subject)],
    };
  },
});
