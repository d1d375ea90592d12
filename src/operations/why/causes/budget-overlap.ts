import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { budgetsOf, podsOf } from '../../base/facts/budget-facts.ts';
import { fix, risk } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { listed, listedAre, namesOf } from '../../base/text.ts';

/** A pod with more than one budget cannot be evicted at all. */
export const budgetOverlap = cause({
  id: 'budget-overlap',
  kind: 'PodDisruptionBudget',
  applies(budget, world) {
    const shared = podsOf(budget, world).filter((pod) => budgetsOf(pod, world).length > 1);
    if (shared.length === 0) return null;
    const budgets = new Set([budget, ...shared.flatMap((pod) => budgetsOf(pod, world))]);
    return {
      severity: 'blocks',
      says: reason(
        'MultipleBudgets',
        { pods: namesOf(shared), budgets: namesOf([...budgets]) },
        (p) =>
          `${listedAre(p.pods)} selected by more than one budget (${listed(p.budgets)}), so the eviction API returns an error`,
      ),
      rule: { text: 'The eviction API supports only one PodDisruptionBudget per pod.', source: 'policy/v1 Eviction' },
      ways: [
        fix(
          'delete the redundant budget',
          kubectl(budget.metadata.namespace, 'delete', 'pdb', 'NAME'),
          risk('pods that only this budget selects are no longer protected'),
        ),
      ],
    };
  },
});
