import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { isCordoned } from '../../base/facts/node-facts.ts';
import { nodesText, refusedBy } from '../../base/facts/pod-gates.ts';
import { fix } from '../../base/finding.ts';
import { listed } from '../../base/text.ts';

/** Nodes are cordoned. */
export const unschedulableCordoned = cause({
  id: 'unschedulable-cordoned',
  kind: 'Pod',
  applies(pod, world) {
    const refused = refusedBy(pod, /were unschedulable/);
    if (refused === null) return null;
    const names = world.observed.nodes.filter(isCordoned).map(({ metadata }) => metadata.name ?? '');
    return {
      severity: 'blocks',
      says: `no node takes it: ${nodesText(refused)} ${refused.count === 1 ? 'is' : 'are'} cordoned${names.length === 0 ? '' : ` (${listed(names)})`}`,
      rule: { text: 'A cordoned node keeps its pods and takes no new ones.', source: 'Node spec.unschedulable' },
      ways:
        names.length === 0
          ? []
          : [fix('let it take pods again, once the work on it is done', kubectl(undefined, 'uncordon', ...names))],
    };
  },
});
