import { formatLabels } from '../../../schema/selectors.ts';
import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { budgetsOf } from '../../base/facts/budget-facts.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';

/** Nothing stops drains from evicting several members at once. */
export const noBudget = cause({
  id: 'no-budget',
  kind: 'StatefulSet',
  applies(set, world) {
    const { members, replicas, namespace, name } = setFacts(set, world);
    const pods = members.flatMap(({ pod }) => pod ?? []);
    if (replicas < 2 || pods.length === 0 || !world.sees('budgets')) return null;
    if (pods.some((pod) => budgetsOf(pod, world).length > 0)) return null;
    const labels = set.spec.selector?.matchLabels ?? {};
    const create = kubectl(
      namespace,
      'create',
      'pdb',
      name,
      `--selector=${formatLabels(labels)}`,
      '--max-unavailable=1',
    );
    return {
      severity: 'risk',
      says: reason(
        'NoDisruptionBudget',
        {},
        () => 'no PodDisruptionBudget selects the pods, so node drains can evict several members at once',
      ),
      rule: {
        text: 'Only a PodDisruptionBudget limits how many pods are evicted at a time.',
        source: 'policy/v1 PodDisruptionBudget',
      },
      ways: Object.keys(labels).length === 0 ? [] : [fix('allow one disruption at a time', create)],
    };
  },
});
