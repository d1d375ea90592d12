import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { refusedBy } from '../../base/facts/pod-gates.ts';
import { fix, risk } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { listed } from '../../base/text.ts';
import { addPerdureNode, editCommand, templateFix } from '../fixes.ts';
import { unschedulableText } from '../messages.ts';

/** Topology spread constraints rule out the nodes. */
export const unschedulableSpread = cause({
  id: 'unschedulable-spread',
  kind: 'Pod',
  applies(pod, world) {
    const refused = refusedBy(pod, /topology spread constraints/);
    if (refused === null) return null;
    const constraints = (pod.spec.topologySpreadConstraints ?? [])
      .filter(({ whenUnsatisfiable }) => whenUnsatisfiable === 'DoNotSchedule')
      .map(({ topologyKey, maxSkew, minDomains }) => ({ topologyKey, maxSkew, minDomains }));
    const keys = constraints.map(({ topologyKey }) => topologyKey);
    const missingLabel = refused.reasons.some((each) => each.includes('missing required label'));
    // The suggested fix must also remove `minDomains`, because the API accepts that field only with `whenUnsatisfiable:
    // DoNotSchedule`.
    const hasMinDomains = constraints.some(({ minDomains }) => minDomains !== undefined);
    return {
      severity: 'blocks',
      says: reason('TopologySpreadViolated', { ...refused, constraints, missingLabel }, (p) => {
        const texts = p.constraints.map(
          ({ topologyKey, maxSkew, minDomains }) =>
            `${topologyKey}, maxSkew ${maxSkew}${minDomains === undefined ? '' : `, minDomains ${minDomains}`}`,
        );
        return `${unschedulableText(p, 'violates', 'violate')} its topology spread constraints${texts.length === 0 ? '' : ` (${listed(texts)})`}${p.missingLabel ? '; some nodes lack the topology label' : ''}`;
      }),
      rule: {
        text: 'No domain may have more than maxSkew matching pods above the domain with the fewest. A domain whose nodes are lost or full still counts.',
        source: 'spec.topologySpreadConstraints',
      },
      ways: [
        fix(
          'make sure that the domain with the fewest pods has a node with room',
          kubectl(undefined, 'get', 'nodes', ...keys.flatMap((key) => ['-L', key])),
        ),
        ...addPerdureNode(world, keys),
        ...templateFix(
          pod,
          world,
          `set whenUnsatisfiable: ScheduleAnyway${hasMinDomains ? ' and remove minDomains' : ''}`,
          editCommand,
          risk('members may then share a failure domain'),
        ),
      ],
    };
  },
});
