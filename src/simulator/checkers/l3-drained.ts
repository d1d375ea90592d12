import type { KubeObject } from '../../schema/object.ts';
import { labelSelectorMatcher } from '../../schema/selectors.ts';
import type { Call } from '../network/network-client.ts';
import type { JournalEntry } from '../observe/journal.ts';
import { NAMESPACE } from '../operations/lookup.ts';
import { DRAIN_OVER } from '../operations/repair.ts';
import { wantedOf } from './budget-facts.ts';
import type { Checker, CheckerContext, CheckerDefinition } from './checker.ts';
import { controllerRef, described, isReady, isTerminating, podKey, setKey } from './facts.ts';

/** Checks that drains complete and that terminating pods are eventually removed. */
class Drained implements Checker {
  readonly #context: CheckerContext;
  #healed = false;
  /** The budget's disruptionsAllowed when each eviction was requested. */
  readonly #allowed = new WeakMap<Call, number>();
  /** Names of pods whose eviction was refused after the faults stopped. */
  readonly #refused = new Set<string>();

  constructor(context: CheckerContext) {
    this.#context = context;
  }

  on(entry: JournalEntry): void {
    if (entry.kind === 'phase') this.#healed = entry.what === 'healed';
    if (!this.#healed) return;
    if (entry.kind === 'call' && entry.call.subresource === 'eviction') {
      this.#allowed.set(entry.call, this.#allowedFor(entry.call));
    } else if (entry.kind === 'answered' && entry.call.subresource === 'eviction' && entry.answer.code === 429) {
      this.#refusal(entry.call);
    } else if (entry.kind === 'operation' && entry.what === DRAIN_OVER) this.#over(entry.detail);
  }

  /**
   * Returns the disruptionsAllowed of the pod's PodDisruptionBudget. Returns 0 if the pod has no budget or several, or
   * if the budget's status is out of date.
   */
  #allowedFor({ target, name }: Call): number {
    const pod = this.#context.history.now(podKey(target.namespace ?? '', name));
    const budgets = pod === null ? [] : this.#budgetsOf(pod);
    const [budget] = budgets;
    if (budget === undefined || budgets.length > 1) return 0;
    const isCurrent = (budget.status?.observedGeneration ?? 0) >= (budget.metadata.generation ?? 0);
    return isCurrent ? (budget.status?.disruptionsAllowed ?? 0) : 0;
  }

  #budgetsOf(pod: KubeObject): readonly KubeObject[] {
    return [...this.#context.history.all('policy/poddisruptionbudgets').values()].filter(
      ({ metadata, spec }) =>
        metadata.namespace === pod.metadata.namespace &&
        spec.selector !== undefined &&
        labelSelectorMatcher(spec.selector).matches(pod.metadata.labels),
    );
  }

  #refusal(call: Call): void {
    const { evaluated, violated } = this.#context;
    evaluated();
    this.#refused.add(call.name);
    const [then, now] = [this.#allowed.get(call) ?? 0, this.#allowedFor(call)];
    if (then > 0 && now > 0) violated(`the eviction of ${call.name} was refused, but its budget allows ${now}`);
  }

  /**
   * Checks a node at the end of a drain. The drain has run for minutes by then, so a pod may remain only if it is
   * terminating or its eviction was refused.
   */
  #over(detail: string): void {
    const { history, evaluated, violated } = this.#context;
    const { node } = JSON.parse(detail) as { readonly node: string };
    evaluated();
    for (const pod of history.all('core/pods').values()) {
      // The simulated drain evicts only the StatefulSet pods, which are in `NAMESPACE`. Other pods, such as those of
      // DaemonSets, stay on the node.
      if (pod.metadata.namespace !== NAMESPACE) continue;
      if (pod.spec.nodeName !== node || isTerminating(pod) || this.#refused.has(pod.metadata.name ?? '')) continue;
      violated(`node ${node} was drained, but ${described(pod)} remains although its eviction was never refused`);
    }
  }

  settled(): void {
    const { history, evaluated, violated } = this.#context;
    for (const pod of history.all('core/pods').values()) {
      evaluated();
      if (isTerminating(pod))
        violated(`in the steady state, ${described(pod)} is still terminating on ${pod.spec.nodeName}`);
      const node: string | undefined = pod.spec.nodeName;
      if (node !== undefined && history.now(`core/nodes/${node}`) === null) {
        violated(`in the steady state, ${described(pod)} is on node ${node}, which is gone`);
      }
    }
    for (const budget of history.all('policy/poddisruptionbudgets').values()) this.#atRest(budget);
  }

  /** Checks that a budget's disruptionsAllowed is exact in the steady state. Too low a value would block drains. */
  #atRest(budget: KubeObject): void {
    const { history, evaluated, violated } = this.#context;
    evaluated();
    const { namespace = '' } = budget.metadata;
    const matcher = labelSelectorMatcher(budget.spec.selector);
    const pods = [...history.all('core/pods').values()].filter(
      ({ metadata }) => metadata.namespace === namespace && matcher.matches(metadata.labels),
    );
    const sets = new Set(pods.flatMap((pod) => controllerRef(pod)?.name ?? []));
    let scale = 0;
    for (const name of sets) scale += history.now(setKey(namespace, name))?.spec.replicas ?? 0;
    const { expected, desired } = wantedOf(budget, pods.length, scale);
    const healthy = pods.filter((pod) => isReady(pod) && !isTerminating(pod)).length;
    const wanted = expected <= 0 ? 0 : Math.max(0, healthy - desired);
    const allowed: number = budget.status?.disruptionsAllowed ?? 0;
    if (allowed !== wanted) {
      violated(
        `in the steady state, ${described(budget)} allows ${allowed}, not ${wanted}: ${healthy} healthy, ${desired} wanted of ${expected}`,
      );
    }
  }
}

export const L3: CheckerDefinition = {
  id: 'L3',
  title: 'drains finish when budgets allow; recovered nodes remove their deleted pods',
  create: (context) => new Drained(context),
};
