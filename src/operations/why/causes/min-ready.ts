import { parseTime } from '../../../base/time.ts';
import { cause } from '../../base/cause.ts';
import { conditionOf, isAvailable, isReady, isTerminating } from '../../base/facts/pod-facts.ts';
import { controllerSubject } from '../../base/facts/workloads.ts';
import { reason } from '../../base/reason.ts';
import { ageText } from '../../base/text.ts';

/** The pod is Ready, but not yet for minReadySeconds. */
export const minReady = cause({
  id: 'min-ready',
  kind: 'Pod',
  applies(pod, world) {
    const owner = controllerSubject(pod, world);
    const seconds: number = (owner && world.find(owner)?.spec?.minReadySeconds) ?? 0;
    if (seconds === 0 || !isReady(pod) || isTerminating(pod) || isAvailable(pod, seconds, world.now)) return null;
    const remainingMs = parseTime(conditionOf(pod, 'Ready')?.lastTransitionTime) + seconds * 1000 - world.now;
    return {
      severity: 'waits',
      says: reason(
        'MinReadySecondsPending',
        { remainingMs, minReadySeconds: seconds },
        (p) =>
          `the pod is Ready and becomes available in ${ageText(p.remainingMs)} (minReadySeconds ${p.minReadySeconds})`,
      ),
      rule: {
        text: 'A pod is available once it has been Ready for minReadySeconds without interruption.',
        source: 'spec.minReadySeconds',
      },
    };
  },
});
