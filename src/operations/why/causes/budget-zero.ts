import { cause } from '../../base/cause.ts';
import { mergePatch } from '../../base/commands.ts';
import { budgetLimit } from '../../base/facts/budget-facts.ts';
import { fix, risk } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { counted } from '../../base/text.ts';

/** The budget can never allow an eviction, even when all pods are healthy. */
export const budgetZero = cause({
  id: 'budget-zero',
  kind: 'PodDisruptionBudget',
  applies(budget) {
    const { desiredHealthy = 0, expectedPods = 0, disruptionsAllowed = 0 } = budget.status;
    if (expectedPods === 0 || desiredHealthy < expectedPods || disruptionsAllowed > 0) return null;
    const { namespace = '', name = '' } = budget.metadata;
    return {
      severity: 'blocks',
      says: reason(
        'BudgetNeverAllowsEviction',
        { limit: budgetLimit(budget), expectedPods },
        (p) =>
          `the budget never allows an eviction: ${p.limit.field} ${p.limit.value} requires ${p.expectedPods} of ${counted(p.expectedPods, 'pod')} to stay up, so every drain that includes one hangs`,
      ),
      rule: {
        text: 'A drain waits indefinitely for a budget that requires all of its pods. A minAvailable percentage is rounded up.',
        source: 'PodDisruptionBudget spec',
      },
      ways: [
        fix(
          'allow one disruption at a time',
          mergePatch(namespace, 'pdb', name, { spec: { minAvailable: null, maxUnavailable: 1 } }),
          risk(expectedPods === 1 ? 'the service is down while its only pod moves' : 'one member at a time is down'),
        ),
      ],
    };
  },
});
