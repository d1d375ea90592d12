import type { KubeObject } from '../../schema/object.ts';
import type { Checker, CheckerContext, CheckerDefinition } from './checker.ts';
import type { Pass } from './decisions.ts';
import {
  annotationOf,
  isOrdered,
  isUnavailable,
  mayBeMember,
  OPT_IN_COUNTING,
  OPT_IN_STUCK,
  ordinalsOf,
  REVISION_LABEL,
  replicasOf,
} from './facts.ts';
import { Evictions } from './s09-evictions.ts';
import { type UpdateDelete, updateDelete } from './update-deletes.ts';

/** Resolves maxUnavailable. A percentage is rounded down, and the minimum is 1. */
function allowedUnavailable(set: KubeObject): number {
  const value: number | string = set.spec.updateStrategy?.rollingUpdate?.maxUnavailable ?? 1;
  if (typeof value === 'number') return Math.max(1, value);
  return Math.max(1, Math.floor((Number.parseFloat(value) / 100) * replicasOf(set)));
}

/** Checks that a rolling update respects maxUnavailable. */
class UpdateBudget implements Checker {
  readonly #context: CheckerContext;
  readonly #perPass = new WeakMap<Pass, number>();

  constructor(context: CheckerContext) {
    this.#context = context;
  }

  on(entry: Parameters<NonNullable<Checker['on']>>[0]): void {
    const update = updateDelete(this.#context.decisions, entry);
    if (update === null) return;
    const { pass, set } = update.decision;
    const count = (this.#perPass.get(pass) ?? 0) + 1;
    this.#perPass.set(pass, count);
    this.#context.evaluated();
    if (this.#isStuck(update)) return;
    const corrected = annotationOf(set, OPT_IN_COUNTING) !== undefined;
    const budgeted = this.#context.gates.MaxUnavailableStatefulSet === true || corrected;
    if (budgeted) this.#withinBudget(update, count);
    else if (annotationOf(set, OPT_IN_STUCK) === undefined) this.#oneByOne(update, count);
  }

  /**
   * Whether the deleted pod was already unavailable, and the set has an opt-in that allows replacing such pods
   * (stuck-rollout or max-unavailable-counting). The delete then costs no availability, so maxUnavailable does not
   * apply. For an OrderedReady set, invariant O1 (opt-ins/never-ready.ts) checks these deletes.
   */
  #isStuck({ decision, name }: UpdateDelete): boolean {
    const { set, nowMs } = decision;
    const optIns = isOrdered(set) ? [OPT_IN_STUCK] : [OPT_IN_STUCK, OPT_IN_COUNTING];
    if (optIns.every((optIn) => annotationOf(set, optIn) === undefined)) return false;
    return decision.sometime((pods) => {
      const victim = pods.get(name);
      return victim !== undefined && isUnavailable(set, victim, nowMs);
    });
  }

  /**
   * Checks a delete when the MaxUnavailableStatefulSet feature gate is off. The controller may delete only one pod at a
   * time, and none while a higher ordinal is unavailable.
   */
  #oneByOne({ decision, name, index }: UpdateDelete, count: number): void {
    const { set, nowMs } = decision;
    const { violated } = this.#context;
    if (count > 1) violated(`${set.metadata.name} deleted ${name}, update deletion number ${count} in one pass`);
    const above = ordinalsOf(set).slice(index + 1);
    const allAvailable = decision.sometime((pods) =>
      above.every((ordinal) => {
        const one = pods.get(`${set.metadata.name}-${ordinal}`);
        return one !== undefined && mayBeMember(set, one) && !isUnavailable(set, one, nowMs);
      }),
    );
    if (!allAvailable)
      violated(`${set.metadata.name} deleted ${name} for an update while one above it was unavailable`);
  }

  /**
   * Checks a delete when the MaxUnavailableStatefulSet feature gate is on. The pods that are unavailable for any
   * reason, plus the pods deleted in this pass, must not exceed maxUnavailable.
   */
  #withinBudget({ decision, name }: UpdateDelete, count: number): void {
    const { set, nowMs } = decision;
    const update = this.#context.decisions.updateRevisions(set);
    const free = [OPT_IN_COUNTING, OPT_IN_STUCK].some((optIn) => annotationOf(set, optIn) !== undefined);
    const allowed = allowedUnavailable(set);
    const least = { value: Number.POSITIVE_INFINITY };
    decision.sometime((pods) => {
      const down = ordinalsOf(set).filter((ordinal) => {
        const one = pods.get(`${set.metadata.name}-${ordinal}`);
        if (one === undefined || !mayBeMember(set, one)) return true;
        if (!isUnavailable(set, one, nowMs)) return false;
        // With the max-unavailable-counting or stuck-rollout opt-in (`free`), an unavailable pod counts against
        // maxUnavailable only if the rollout has reached it, that is, if the pod is terminating or already updated.
        const underway =
          one.metadata.deletionTimestamp !== undefined || update.has(one.metadata.labels?.[REVISION_LABEL] ?? '');
        return !free || underway;
      }).length;
      least.value = Math.min(least.value, down);
      return false;
    });
    if (least.value + count <= allowed) return;
    this.#context.violated(
      `${set.metadata.name} deleted ${name}, update deletion number ${count} in one pass, with ${least.value} unavailable and ${allowed} allowed`,
    );
  }
}

export const S9: CheckerDefinition = {
  id: 'S9',
  title: 'updates respect maxUnavailable; evictions respect PodDisruptionBudgets',
  create(context) {
    const parts = [new UpdateBudget(context), new Evictions(context)];
    return {
      on(entry) {
        for (const part of parts) part.on(entry);
      },
    };
  },
};
