import { parseTime } from '../../base/time.ts';
import type { KubeObject } from '../../schema/object.ts';
import { labelSelectorMatcher } from '../../schema/selectors.ts';
import type { JournalEntry } from '../observe/journal.ts';
import type { Checker, CheckerContext } from './checker.ts';
import type { CallEntry, WriteEntry } from './decisions.ts';
import { isReady, isTerminating } from './facts.ts';
import { SeenPods } from './seen-pods.ts';

const BUDGETS = 'policy/poddisruptionbudgets/';
const BUDGETS_RESOURCE = 'poddisruptionbudgets';
/** How long a granted eviction counts against the budget. Longer than any API request takes. */
const GRANTED_MS = 120_000;
/** A budget younger than this may not have existed when the eviction was evaluated. */
const NEW_MS = 5_000;

export const selects = (budget: KubeObject, pod: KubeObject): boolean =>
  budget.spec.selector !== undefined && labelSelectorMatcher(budget.spec.selector).matches(pod.metadata.labels);
const disruptedOf = (budget: KubeObject): Readonly<Record<string, string>> => budget.status?.disruptedPods ?? {};
const describe = ({ metadata }: KubeObject): string => `budget ${metadata.namespace}/${metadata.name}`;

/**
 * Checks evictions against PodDisruptionBudgets. The disruption controller must allow no more disruptions than the pods
 * in its cache justify. The eviction of a healthy pod must be recorded in its budget's `disruptedPods`, and must
 * decrement `disruptionsAllowed` by exactly one.
 */
export class Evictions implements Checker {
  readonly #context: CheckerContext;
  readonly #pods: SeenPods;

  constructor(context: CheckerContext) {
    this.#context = context;
    this.#pods = new SeenPods(context.history);
  }

  on(entry: JournalEntry): void {
    this.#pods.on(entry);
    if (entry.kind === 'call') this.#called(entry);
    if (entry.kind !== 'write' || entry.event.type === 'delete') return;
    if (entry.event.key.startsWith(BUDGETS)) this.#charged(entry);
    else if (entry.event.key.startsWith('core/pods/')) this.#podWritten(entry);
  }

  #charged({ event }: WriteEntry): void {
    const { evaluated, violated } = this.#context;
    const budget = event.entry.value;
    const before = event.previous?.value;
    if (before === undefined || before.metadata.uid !== budget.metadata.uid) return;
    const added = Object.keys(disruptedOf(budget)).filter((name) => disruptedOf(before)[name] === undefined);
    if (added.length === 0) return;
    evaluated();
    const [had, has] = [before.status?.disruptionsAllowed ?? 0, budget.status?.disruptionsAllowed ?? 0];
    if (had < 1 || has !== had - 1 || added.length > 1) {
      violated(`${describe(budget)} allowed ${had} disruptions and ${has} after the eviction of ${added.join(', ')}`);
    }
    if ((before.status?.observedGeneration ?? 0) < (before.metadata.generation ?? 0)) {
      violated(`${describe(budget)} granted the eviction of ${added.join(', ')} by a status of an earlier generation`);
    }
  }

  #podWritten({ event, atMs }: WriteEntry): void {
    const { history, evaluated, violated } = this.#context;
    const { namespace = '', name = '' } = event.entry.value.metadata;
    const before = event.previous?.value;
    if (before === undefined || isEvicted(before) || !isEvicted(event.entry.value)) return;
    if (before.status?.phase !== 'Running' || !isReady(before) || isTerminating(before)) return;
    for (const [key, budget] of history.all('policy/poddisruptionbudgets')) {
      if (budget.metadata.namespace !== namespace || !selects(budget, before)) continue;
      // Skip the check if the budget was just created or the pod just changed. The API server may have approved the
      // eviction based on the earlier state.
      const recent = [...history.versions(key).slice(0, 1), ...history.versions(event.key).slice(-2, -1)];
      if (recent.some((version) => atMs - version.atMs < NEW_MS)) continue;
      evaluated();
      if (disruptedOf(budget)[name] === undefined) {
        violated(`healthy pod ${namespace}/${name} was evicted without decrementing ${describe(budget)}`);
      }
    }
  }

  /**
   * Checks a status write by the disruption controller. The status must not count more healthy pods than the
   * controller's cache could have shown during that reconcile.
   */
  #called(entry: CallEntry): void {
    const { call, seen, nowMs = 0 } = entry;
    if (call.part !== 'disruption' || call.subresource !== 'status' || call.target.resource !== BUDGETS_RESOURCE)
      return;
    const { history, decisions, evaluated, violated } = this.#context;
    const budget = call.body as KubeObject;
    const pass = decisions.passOf(call, call.name);
    const { disruptionsAllowed = 0, currentHealthy = 0, desiredHealthy = 0 } = budget.status ?? {};
    if (pass === null || disruptionsAllowed === 0) return;
    evaluated();
    if (disruptionsAllowed > currentHealthy - desiredHealthy) {
      violated(
        `${describe(budget)} allows ${disruptionsAllowed} with ${currentHealthy} healthy of ${desiredHealthy} desired`,
      );
    }
    const known = history.at(
      `${BUDGETS}${call.target.namespace}/${call.name}`,
      Number(budget.metadata.resourceVersion),
    );
    if (known === null) return;
    const [low, high] = [pass.seen.pods ?? 0, seen.pods ?? 0];
    const counts = this.#pods
      .between(call.target.namespace ?? '', low, high)
      .map((pods) => pods.filter((pod) => selects(known, pod) && isSpared(pod, known, nowMs)).length);
    if (Math.max(...counts) < currentHealthy) {
      violated(
        `${describe(budget)} reports ${currentHealthy} healthy pods and allows ${disruptionsAllowed}; from @${low} to @${high} there were ` +
          `at most ${Math.max(...counts)}`,
      );
    }
  }
}

/** Whether the pod counts as healthy: Ready, not terminating, and without a recently granted eviction. */
export function isSpared(pod: KubeObject, budget: KubeObject, nowMs: number): boolean {
  const granted = disruptedOf(budget)[pod.metadata.name ?? ''];
  const pending = granted !== undefined && parseTime(granted) + GRANTED_MS > nowMs;
  return isReady(pod) && !isTerminating(pod) && !pending;
}

function isEvicted(pod: KubeObject): boolean {
  return (pod.status?.conditions ?? []).some(
    ({ type, status, reason }: { type: string; status: string; reason?: string }) =>
      type === 'DisruptionTarget' && status === 'True' && reason === 'EvictionByEvictionAPI',
  );
}
