import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { deletionRequestedAt } from '../../base/facts/pod-facts.ts';
import { isHeldByFinalizers } from '../../base/facts/pod-gates.ts';
import { fix } from '../../base/finding.ts';
import { HOLD_FINALIZER } from '../../base/set-identity.ts';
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
    const { namespace, finalizers = [] } = pod.metadata;
    const journal = `perdure-change-${subject.name.replace(/-\d+$/, '')}`;
    const resume = fix(
      'a Perdure command is exchanging its volumes; if that is no longer running, look it up and run it again',
      kubectl(namespace, 'get', 'configmap', journal, '-o', 'jsonpath={.data}'),
    );
    return {
      severity: 'blocks',
      says: heldByFinalizers(subject, finalizers, world.now - deletionRequestedAt(pod)),
      rule: FINALIZER_RULE,
      ways: finalizers.includes(HOLD_FINALIZER) ? [resume] : [findFinalizerOwner(subject), removeFinalizers(subject)],
    };
  },
});
