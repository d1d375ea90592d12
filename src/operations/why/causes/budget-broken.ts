import { causeForKinds } from '../../base/cause.ts';
import { isForPod, syncFailure } from '../../base/facts/budget-facts.ts';
import { podsOfWorkload, SERVING_KINDS } from '../../base/facts/workloads.ts';
import { reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { listed, namesOf } from '../../base/text.ts';

/** A workload's budget cannot be computed, so none of its pods can be evicted. */
export const budgetBroken = causeForKinds(SERVING_KINDS, {
  id: 'budget-broken',
  applies(_, world, subject) {
    const pods = podsOfWorkload(subject, world);
    const budgets = world.observed.budgets.filter(
      (budget) => syncFailure(budget) !== undefined && pods.some((pod) => isForPod(budget, pod)),
    );
    if (budgets.length === 0) return null;
    return {
      severity: 'warning',
      says: reason(
        'BudgetBroken',
        { budgets: namesOf(budgets) },
        (p) => `the pods cannot be evicted because of PodDisruptionBudget ${listed(p.budgets)}`,
      ),
      next: budgets.map((budget) => subjectOf('PodDisruptionBudget', budget)),
    };
  },
});
