import { cause } from '../../base/cause.ts';
import { evictionRefusal, type Refusal } from '../../base/facts/budget-facts.ts';
import { isCordoned } from '../../base/facts/node-facts.ts';
import { reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { listed, namesOf, plural } from '../../base/text.ts';

const MAX_EXPLAINED = 2;

const budgetsIn = (refusal: Refusal) => (refusal.kind === 'budget' ? [refusal.budget] : refusal.budgets);

type BlockedPods = { readonly pods: readonly { readonly pod: string; readonly budgets: readonly string[] }[] };

const podsText = ({ pods }: BlockedPods): string =>
  listed(pods.map(({ pod, budgets }) => `${pod} (${plural(budgets, 'budget')} ${listed(budgets)})`));

/** The node has pods that cannot be evicted. They block the current drain, or would block a future one. */
export const drainBlocked = cause({
  id: 'drain-blocked',
  kind: 'Node',
  applies(node, world) {
    const blocked = world.observed.pods
      .filter(({ spec }) => spec.nodeName === node.metadata.name)
      .flatMap((pod) => {
        const refusal = evictionRefusal(pod, world);
        return refusal === null ? [] : [{ pod: pod.metadata.name ?? '', budgets: budgetsIn(refusal) }];
      });
    if (blocked.length === 0) return null;
    const params = { pods: blocked.map(({ pod, budgets }) => ({ pod, budgets: namesOf(budgets) })) };
    const budgets = [...new Set(blocked.flatMap((each) => each.budgets))];
    return {
      severity: isCordoned(node) ? 'follows' : 'risk',
      says: isCordoned(node)
        ? reason('DrainBlocked', params, (p) => `the drain cannot evict ${podsText(p)}`)
        : reason('DrainWouldBlock', params, (p) => `a drain would be unable to evict ${podsText(p)}`),
      rule: {
        text: 'An eviction must respect PodDisruptionBudgets, and kubectl drain retries a refused one (429) every 5 s. A plain delete ignores budgets.',
        source: 'policy/v1 Eviction, PodDisruptionBudget',
      },
      next: budgets.slice(0, MAX_EXPLAINED).map((budget) => subjectOf('PodDisruptionBudget', budget)),
    };
  },
});
