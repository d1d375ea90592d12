import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { isPerdure } from '../../base/facts/node-facts.ts';
import { refusedBy } from '../../base/facts/pod-gates.ts';
import { type Taint, tolerates } from '../../base/facts/toleration-facts.ts';
import { fix, risk } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import type { Subject } from '../../base/subject.ts';
import { listed } from '../../base/text.ts';
import { restartPerdure } from '../fixes.ts';
import { unschedulableText } from '../messages.ts';

const MAX_EXPLAINED = 3;

/** Formats a taint as `kubectl taint` writes it. */
const formatTaint = ({ key, value = '', effect }: Taint): string =>
  `${key}${value === '' ? '' : `=${value}`}:${effect}`;

/** Nodes have taints that the pod does not tolerate. */
export const unschedulableTaints = cause({
  id: 'unschedulable-taints',
  kind: 'Pod',
  applies(pod, world) {
    const refused = refusedBy(pod, /untolerated taint|had taint.* didn't tolerate/);
    if (refused === null) return null;
    const tainted = world.observed.nodes.flatMap(({ metadata, spec }) => {
      const taints = (spec.taints ?? []).filter(
        (taint) => taint.effect !== 'PreferNoSchedule' && !tolerates(pod, taint),
      );
      return taints.length === 0 ? [] : [{ node: metadata.name ?? '', taints: taints.map(formatTaint) }];
    });
    // If the control plane set the taint, the taint is only a symptom of an unhealthy node. The node needs fixing, not
    // the pod's tolerations.
    const unhealthy = tainted.filter(({ taints }) => taints.some((taint) => taint.startsWith('node.kubernetes.io/')));
    const manual = tainted.find((each) => !unhealthy.includes(each));
    return {
      severity: 'blocks',
      says: reason('UntoleratedTaints', { ...refused, tainted }, (p) => {
        const texts = p.tainted.map(({ node, taints }) => `${node}: ${taints.join(', ')}`);
        return `${unschedulableText(p, 'has', 'have')} a taint that it does not tolerate${texts.length === 0 ? '' : ` (${listed(texts)})`}`;
      }),
      rule: {
        text: 'A tainted node accepts only pods that tolerate the taint. The control plane adds and removes the node.kubernetes.io/ taints according to the state of the node.',
        source: 'Node spec.taints, spec.tolerations',
      },
      ways: [
        ...(manual === undefined
          ? []
          : [
              fix(
                `remove the taint from ${manual.node}, if this pod is meant to run there`,
                kubectl(undefined, 'taint', 'node', manual.node, `${manual.taints[0]}-`),
                risk('any other pod can then be scheduled to that node too'),
              ),
            ]),
        ...(isPerdure(world) && unhealthy.some(({ taints }) => taints.some((taint) => taint.includes('-pressure:')))
          ? [restartPerdure('--eviction-hard THRESHOLDS')]
          : []),
      ],
      next: unhealthy.slice(0, MAX_EXPLAINED).map(({ node }): Subject => ({ kind: 'Node', namespace: '', name: node })),
    };
  },
});
