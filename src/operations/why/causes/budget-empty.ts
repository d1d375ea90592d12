import { formatLabelSelector } from '../../../schema/selectors.ts';
import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { podsOf } from '../../base/facts/budget-facts.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';

/** The budget selects no pod. */
export const budgetEmpty = cause({
  id: 'budget-empty',
  kind: 'PodDisruptionBudget',
  applies(budget, world) {
    if (!world.sees('pods') || podsOf(budget, world).length > 0) return null;
    const { namespace = '' } = budget.metadata;
    return {
      severity: 'warning',
      says: reason(
        'BudgetSelectsNoPods',
        { namespace, selector: formatLabelSelector(budget.spec.selector) },
        (p) => `the budget protects nothing: no pod in namespace ${p.namespace} matches ${p.selector}`,
      ),
      rule: {
        text: 'A budget applies to the pods that its selector matches. A typo in the selector goes unnoticed until a drain.',
        source: 'PodDisruptionBudget spec.selector',
      },
      ways: [fix('compare the selector with the pod labels', kubectl(namespace, 'get', 'pods', '--show-labels'))],
    };
  },
});
