import { cause } from '../../base/cause.ts';
import { isPerdure } from '../../base/facts/node-facts.ts';
import { reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { ageText, listed } from '../../base/text.ts';
import { describeFix, restartPerdure } from '../fixes.ts';

const PRESSURES: readonly string[] = ['MemoryPressure', 'DiskPressure', 'PIDPressure'];

/** The node is low on a resource and evicts pods. */
export const nodePressure = cause({
  id: 'node-pressure',
  kind: 'Node',
  applies(node, world) {
    const pressures = (node.status.conditions ?? []).filter(
      ({ type, status }) => status === 'True' && PRESSURES.includes(type),
    );
    const [first] = pressures;
    if (first === undefined) return null;
    return {
      severity: 'warning',
      says: reason(
        'NodePressure',
        { conditions: pressures.map(({ type }) => type), durationMs: world.since(first.lastTransitionTime) },
        (p) =>
          `the node has had ${listed(p.conditions)} for ${ageText(p.durationMs)}, so it evicts pods and rejects new ones`,
      ),
      rule: {
        text: 'Under pressure, the kubelet first evicts the pods that exceed their requests the most. It ignores PodDisruptionBudgets.',
        source: 'Node status.conditions',
      },
      ways: [
        describeFix(subjectOf('Node', node), "check the node's resource usage"),
        ...(isPerdure(world) ? [restartPerdure('--eviction-hard THRESHOLDS')] : []),
      ],
    };
  },
});
