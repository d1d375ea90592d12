import type { KubeObject } from '../../schema/object.ts';
import { wantedOf } from './budget-facts.ts';
import type { Checker, CheckerContext, CheckerDefinition } from './checker.ts';
import type { CallEntry } from './decisions.ts';
import { controllerRef, replicasOf, setKey } from './facts.ts';
import { isSpared, selects } from './s09-evictions.ts';
import { SeenPods } from './seen-pods.ts';

const BUDGETS = 'policy/poddisruptionbudgets';

interface Counts {
  readonly expectedPods: number;
  readonly desiredHealthy: number;
  readonly currentHealthy: number;
  readonly disruptionsAllowed: number;
}

/** The expected status, given the selected pods and their sets' total replicas. */
function countsOf(budget: KubeObject, pods: readonly KubeObject[], scale: number, nowMs: number): Counts {
  const { expected, desired } = wantedOf(budget, pods.length, scale);
  const healthy = pods.filter((pod) => isSpared(pod, budget, nowMs)).length;
  return {
    expectedPods: expected,
    desiredHealthy: desired,
    currentHealthy: healthy,
    disruptionsAllowed: expected <= 0 ? 0 : Math.max(0, healthy - desired),
  };
}

const describe = ({ expectedPods, desiredHealthy, currentHealthy, disruptionsAllowed }: Partial<Counts>): string =>
  `${currentHealthy ?? 0} healthy of ${expectedPods ?? 0}, ${desiredHealthy ?? 0} desired, ${disruptionsAllowed ?? 0} disruptions allowed`;

/** Recomputes each budget's status independently from the pods and sets. */
class Budgets implements Checker {
  readonly #context: CheckerContext;
  readonly #pods: SeenPods;

  constructor(context: CheckerContext) {
    this.#context = context;
    this.#pods = new SeenPods(context.history);
  }

  on(entry: Parameters<NonNullable<Checker['on']>>[0]): void {
    this.#pods.on(entry);
    if (entry.kind !== 'call' || entry.call.part !== 'disruption' || entry.call.subresource !== 'status') return;
    if (entry.call.target.resource === 'poddisruptionbudgets') this.#checkStatusWrite(entry);
  }

  /**
   * Checks the status that the controller writes. Its caches may be stale, so the status only has to be right for one
   * of the states that they held during the reconcile.
   */
  #checkStatusWrite({ call, seen, nowMs = 0 }: CallEntry): void {
    const { history, decisions, evaluated, violated } = this.#context;
    const budget = call.body as KubeObject;
    const pass = decisions.passOf(call, call.name);
    const { namespace = '' } = call.target;
    const known = history.at(`${BUDGETS}/${namespace}/${call.name}`, Number(budget.metadata.resourceVersion));
    const failed = (budget.status?.conditions ?? []).some(({ reason }: { reason?: string }) => reason === 'SyncFailed');
    if (pass === null || known === null || failed) return;
    evaluated();
    const possible = new Set<string>();
    for (const all of this.#pods.between(namespace, pass.seen.pods ?? 0, seen.pods ?? 0)) {
      const pods = all.filter((pod) => selects(known, pod));
      for (const scale of this.#scales(pods, pass.seen.statefulsets ?? 0, seen.statefulsets ?? 0)) {
        for (const atMs of [pass.nowMs, nowMs]) possible.add(describe(countsOf(known, pods, scale, atMs)));
      }
    }
    const reported = describe(budget.status ?? {});
    if (!possible.has(reported)) {
      violated(`budget ${namespace}/${call.name} reports ${reported}; it has ${[...possible].join(', or ')}`);
    }
  }

  /**
   * Returns every possible sum of the replicas of the sets that own these pods. There can be several sums, because the
   * controller may have read each set at a different revision.
   */
  #scales(pods: readonly KubeObject[], low: number, high: number): ReadonlySet<number> {
    const owners = new Map(pods.flatMap((pod) => controllerRef(pod) ?? []).map((ref) => [ref.uid, ref]));
    const namespace = pods[0]?.metadata.namespace ?? '';
    let sums = new Set([0]);
    for (const { uid, name } of owners.values()) {
      const key = setKey(namespace, name);
      const { history } = this.#context;
      const later = history.versions(key).filter(({ revision }) => revision > low && revision <= high);
      const states = [history.at(key, low), ...later.map(({ object }) => object)];
      const replicas = new Set(states.map((set) => (set?.metadata.uid === uid ? replicasOf(set) : 0)));
      sums = new Set([...sums].flatMap((sum) => [...replicas].map((more) => sum + more)));
    }
    return sums;
  }

  settled(): void {
    const { history, clock, evaluated, violated } = this.#context;
    const all = [...history.all('core/pods').values()];
    for (const budget of history.all(BUDGETS).values()) {
      evaluated();
      const pods = all.filter((pod) => pod.metadata.namespace === budget.metadata.namespace && selects(budget, pod));
      const possible = [...this.#scales(pods, history.revision, history.revision)].map((scale) =>
        describe(countsOf(budget, pods, scale, clock.now())),
      );
      const reported = describe(budget.status ?? {});
      if (!possible.includes(reported)) {
        violated(
          `in the steady state, budget ${budget.metadata.name} reports ${reported}; it has ${possible.join(', or ')}`,
        );
      }
    }
  }
}

export const V8: CheckerDefinition = {
  id: 'V8',
  title: 'the status of a PodDisruptionBudget matches its pods and workloads',
  create: (context) => new Budgets(context),
};
