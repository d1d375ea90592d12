import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { autoscalerOf } from '../../base/facts/autoscalers.ts';
import { fix } from '../../base/finding.ts';
import type { Condition } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';

/** A HorizontalPodAutoscaler decides the number of members. */
export const autoscaled = cause({
  id: 'autoscaled',
  kind: 'StatefulSet',
  applies(set, world) {
    const autoscaler = autoscalerOf(set, world.observed.beside ?? [], ['HorizontalPodAutoscaler']);
    if (autoscaler === undefined) return null;
    const { name = '', namespace } = autoscaler.metadata;
    const conditions: readonly Condition[] = autoscaler.status?.conditions ?? [];
    const inactive = conditions.find(({ type, status }) => type === 'ScalingActive' && status === 'False');
    const { minReplicas: min = 1, maxReplicas: max } = autoscaler.spec;
    return {
      severity: inactive === undefined ? 'note' : 'risk',
      says: reason(
        'ReplicasSetByAutoscaler',
        { autoscaler: name, min, max, error: inactive && world.quoteInline(inactive.message ?? '') },
        (p) =>
          `HorizontalPodAutoscaler ${p.autoscaler} keeps the replicas between ${p.min} and ${p.max}${p.error === undefined ? '' : `, but cannot scale on its metrics: ${p.error}`}`,
      ),
      rule: {
        text: 'An autoscaler overwrites spec.replicas, and enforces its bounds even without metrics.',
        source: 'HorizontalPodAutoscaler spec.minReplicas, maxReplicas',
      },
      ways: [fix('describe the autoscaler', kubectl(namespace, 'describe', 'hpa', name))],
    };
  },
});
