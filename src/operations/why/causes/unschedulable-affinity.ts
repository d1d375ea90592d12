import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import type { Topology } from '../../base/facts/node-facts.ts';
import { refusedBy } from '../../base/facts/pod-gates.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { unschedulableText } from '../messages.ts';

/** No node matches the nodeSelector or the required node affinity. */
export const unschedulableAffinity = cause({
  id: 'unschedulable-affinity',
  kind: 'Pod',
  applies(pod) {
    const refused = refusedBy(pod, /Pod's node affinity|requested node name|match node selector/);
    if (refused === null) return null;
    const nodeSelector = Object.entries(pod.spec.nodeSelector ?? {}).map(([key, value]) => `${key}=${value}`);
    const terms = (
      pod.spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? []
    ).map(({ matchExpressions = [], matchFields = [] }) =>
      [...matchExpressions, ...matchFields].map(({ key, operator, values = [] }) => ({ key, operator, values })),
    );
    return {
      severity: 'blocks',
      says: reason('NodeAffinityMismatch', { ...refused, nodeSelector, terms }, (p) => {
        const wanted = [...p.nodeSelector, p.terms.map(termText).join(' or ')].filter((text) => text !== '');
        return `${unschedulableText(p, 'does', 'do')} not match its node selector or affinity${wanted.length === 0 ? '' : ` (${wanted.join(', ')})`}`;
      }),
      rule: {
        text: 'A node must match both the nodeSelector and the required node affinity.',
        source: 'spec.nodeSelector, spec.affinity.nodeAffinity',
      },
      ways: [
        fix('compare with the node labels', kubectl(undefined, 'get', 'nodes', '--show-labels')),
        ...(nodeSelector.length === 0
          ? []
          : [fix('label a suitable node', kubectl(undefined, 'label', 'node', 'NODE', ...nodeSelector))]),
      ],
    };
  },
});

const termText = (term: Topology): string =>
  term.map(({ key, operator, values }) => `${key} ${operator} ${values.join('|')}`.trim()).join(' and ');
