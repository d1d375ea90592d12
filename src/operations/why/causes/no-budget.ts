import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { budgetsOf } from '../../base/facts/budget-facts.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { fix } from '../../base/finding.ts';

/** Nothing keeps drains from taking several members at once. */
export const noBudget = cause({
  id: 'no-budget',
  kind: 'StatefulSet',
  applies(set, world) {
    const { members, replicas, namespace, name } = setFacts(set, world);
    const pods = members.flatMap(({ pod }) => (pod === null ? [] : [pod]));
    if (replicas < 2 || pods.length === 0 || !world.sees('budgets')) return null;
    if (pods.some((pod) => budgetsOf(pod, world).length > 0)) return null;
    const labels = Object.entries(set.spec.selector?.matchLabels ?? {});
    const selector = labels.map(([key, value]) => `${key}=${value}`).join(',');
    return {
      severity: 'risk',
      says: 'it has no disruption budget: drains of several nodes may take several members at once',
      rule: {
        text: 'Evictions ask the budgets of a pod; without one they take any number.',
        source: 'policy/v1 PodDisruptionBudget',
      },
      ways:
        selector === ''
          ? []
          : [
              fix(
                'let one go at a time',
                kubectl(namespace, 'create', 'pdb', name, `--selector=${selector}`, '--max-unavailable=1'),
              ),
            ],
    };
  },
});
