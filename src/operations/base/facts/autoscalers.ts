import type { KubeObject } from '../../../schema/object.ts';
import type { Caveat } from '../caveat.ts';
import type { StatefulSet } from '../observed.ts';

/** The kinds of autoscaler that set `spec.replicas`, each with its fields for the minimum and maximum count. */
const BOUNDS: Readonly<Record<string, readonly [min: string, max: string]>> = {
  HorizontalPodAutoscaler: ['minReplicas', 'maxReplicas'],
  ScaledObject: ['minReplicaCount', 'maxReplicaCount'],
};

export const HORIZONTAL: readonly string[] = Object.keys(BOUNDS);
export const VERTICAL: readonly string[] = ['VerticalPodAutoscaler'];

export function autoscalerOf(
  { metadata }: StatefulSet,
  objects: readonly KubeObject[],
  kinds: readonly string[],
): KubeObject | undefined {
  return objects.find(({ kind, metadata: { namespace }, spec }) => {
    const target = spec?.scaleTargetRef ?? spec?.targetRef;
    const applies =
      target?.kind === 'StatefulSet' && target.name === metadata.name && spec.updatePolicy?.updateMode !== 'Off';
    return kinds.includes(kind) && namespace === metadata.namespace && applies;
  });
}

export function autoscalerCaveat(
  set: StatefulSet,
  objects: readonly KubeObject[] = [],
  kinds = HORIZONTAL,
): Caveat | undefined {
  const autoscaler = autoscalerOf(set, objects, kinds);
  return autoscaler && { kind: 'Autoscaler', name: `${autoscaler.kind} ${autoscaler.metadata.name}` };
}

/**
 * Returns the StatefulSet with `spec.replicas` clamped to the bounds of its autoscaler, if it has one. Helm charts that
 * include an autoscaler omit `spec.replicas`. Without clamping, such a StatefulSet would seem to have a single replica.
 */
export function autoscaled(set: StatefulSet, objects: readonly KubeObject[]): StatefulSet {
  const autoscaler = autoscalerOf(set, objects, HORIZONTAL);
  if (autoscaler === undefined) return set;
  const [min, max] = BOUNDS[autoscaler.kind]!.map((field) => Number(autoscaler.spec[field]));
  const replicas = Math.min(Math.max(set.spec.replicas ?? 1, min || 1), max || Number.POSITIVE_INFINITY);
  return { ...set, spec: { ...set.spec, replicas } };
}
