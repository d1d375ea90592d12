import type { KubeObject } from '../../schema/object.ts';
import type { JournalEntry, Seen } from '../observe/journal.ts';
import type { Checker, CheckerContext, CheckerDefinition } from './checker.ts';
import { annotationOf, controllerRef, described, replicasOf } from './facts.ts';

const DESIRED = 'deployment.kubernetes.io/desired-replicas';

/** Converts maxSurge or maxUnavailable to a number of pods. A percentage is relative to the replica count `of`. */
function resolved(value: number | string | undefined, of: number, round: (value: number) => number): number {
  return typeof value === 'string' ? round((Number.parseInt(value, 10) * of) / 100) : (value ?? 0);
}

/** The minimum number of available pods during a rolling update, or null if the Deployment is paused or uses Recreate. */
function leastOf({ spec }: KubeObject): number | null {
  if (spec.paused === true || spec.strategy.type !== 'RollingUpdate') return null;
  const { maxSurge, maxUnavailable } = spec.strategy.rollingUpdate;
  const down = resolved(maxUnavailable, spec.replicas, Math.floor);
  // If both maxUnavailable and maxSurge round to 0, one pod may be unavailable.
  const none = down === 0 && resolved(maxSurge, spec.replicas, Math.ceil) === 0;
  return spec.replicas - (none ? 1 : down);
}

interface Pass {
  readonly seen: Seen;
  /** The replica counts written in this pass, by ReplicaSet UID. */
  readonly sizes: Map<string, number>;
}

/** Checks each ReplicaSet scale-down against what the Deployment controller knew when it decided. */
class Rollouts implements Checker {
  readonly #context: CheckerContext;
  readonly #passes = new Map<string, Pass>();

  constructor(context: CheckerContext) {
    this.#context = context;
  }

  on(entry: JournalEntry): void {
    if (entry.kind === 'pass' && entry.controller === 'deployment') {
      this.#passes.set(`${entry.program} ${entry.key}`, { seen: entry.seen, sizes: new Map() });
    }
    if (entry.kind !== 'call' || entry.call.part !== 'deployment' || entry.call.verb !== 'update') return;
    const { program, target, body } = entry.call;
    if (target.resource !== 'replicasets') return;
    const set = body as KubeObject;
    const owner = controllerRef(set);
    const key = `${target.namespace}/${owner?.name}`;
    const pass = this.#passes.get(`${program} ${key}`);
    if (pass === undefined) return;
    const deployment = this.#context.history.at(`apps/deployments/${key}`, pass.seen.deployments ?? 0);
    if (deployment !== null && deployment.metadata.uid === owner?.uid) this.#resized(deployment, set, pass);
  }

  #resized(deployment: KubeObject, set: KubeObject, { seen, sizes }: Pass): void {
    const { history, evaluated, violated } = this.#context;
    const least = leastOf(deployment);
    const sets = [...history.all('apps/replicasets').keys()].flatMap((key) => {
      const then = history.at(key, seen.replicasets ?? 0);
      return then !== null && controllerRef(then)?.uid === deployment.metadata.uid ? [then] : [];
    });
    // The check is skipped if the Deployment's replica count has changed. The controller then scales the ReplicaSets
    // proportionally instead of following the rolling update limits.
    const isScaled = sets.some(
      (one) => replicasOf(one) > 0 && annotationOf(one, DESIRED) !== String(replicasOf(deployment)),
    );
    const available = (sizeOf: (one: KubeObject) => number): number =>
      sets.reduce((sum, one) => sum + Math.min(one.status?.availableReplicas ?? 0, sizeOf(one)), 0);
    const before = available(replicasOf);
    sizes.set(set.metadata.uid ?? '', replicasOf(set));
    const after = available((one) => Math.min(replicasOf(one), sizes.get(one.metadata.uid ?? '') ?? replicasOf(one)));
    if (least === null || isScaled || after === before) return;
    evaluated();
    if (after < least)
      violated(`${described(deployment)} removed pods so that ${after} of ${before} stay available, not ${least}`);
  }
}

export const W1: CheckerDefinition = {
  id: 'W1',
  title: 'a rolling Deployment deletes no available pod that it needs',
  create: (context) => new Rollouts(context),
};
