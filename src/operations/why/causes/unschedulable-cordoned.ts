import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { isCordoned } from '../../base/facts/node-facts.ts';
import { refusedBy } from '../../base/facts/pod-gates.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { listed, namesOf } from '../../base/text.ts';
import { unschedulableText } from '../messages.ts';

/** Nodes are cordoned. */
export const unschedulableCordoned = cause({
  id: 'unschedulable-cordoned',
  kind: 'Pod',
  applies(pod, world) {
    const refused = refusedBy(pod, /were unschedulable/);
    if (refused === null) return null;
    const cordoned = namesOf(world.observed.nodes.filter(isCordoned));
    return {
      severity: 'blocks',
      says: reason(
        'NodesCordoned',
        { ...refused, cordoned },
        (p) =>
          `${unschedulableText(p, 'is', 'are')} cordoned${p.cordoned.length === 0 ? '' : ` (${listed(p.cordoned)})`}`,
      ),
      rule: { text: 'A cordoned node keeps its pods and accepts no new ones.', source: 'Node spec.unschedulable' },
      ways:
        cordoned.length === 0
          ? []
          : [fix(`uncordon ${listed(cordoned)} after the maintenance`, kubectl(undefined, 'uncordon', ...cordoned))],
    };
  },
});
