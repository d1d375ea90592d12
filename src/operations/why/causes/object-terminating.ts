import { causeForKinds } from '../../base/cause.ts';
import { findFinalizerOwner, removeFinalizers } from '../fixes.ts';
import { FINALIZER_RULE, heldByFinalizers } from '../messages.ts';

/** A Service or budget was deleted and is held by finalizers. */
export const objectTerminating = causeForKinds(['Service', 'PodDisruptionBudget'], {
  id: 'object-terminating',
  applies({ metadata: { deletionTimestamp, finalizers = [] } }, world, subject) {
    if (deletionTimestamp === undefined || finalizers.length === 0) return null;
    return {
      severity: 'blocks',
      says: heldByFinalizers(subject, finalizers, world.since(deletionTimestamp)),
      rule: FINALIZER_RULE,
      ways: [findFinalizerOwner(subject), removeFinalizers(subject)],
    };
  },
});
