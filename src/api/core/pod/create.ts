import { deepEqual } from '../../../base/json.ts';
import { rfc3339 } from '../../../base/time.ts';
import type { FieldErrors } from '../../../schema/field-errors.ts';
import type { CreateStrategy, Draft, StrategyContext } from '../../../schema/kind.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { validateImageWhitespace } from '../../shared/container.ts';
import { eachContainer } from '../../shared/each-container.ts';
import type { Json } from '../../shared/json.ts';
import { nameWarnings } from '../../shared/name-warning.ts';
import { APPARMOR, profileOf, validatePodAnnotations, validateProfilesAgree } from '../../shared/pod-annotations.ts';
import { mirrorServiceAccount } from '../../shared/pod-defaults.ts';
import { validatePodSpec } from '../../shared/pod-spec.ts';
import { podWarnings } from '../../shared/pod-warnings.ts';
import { qosClass } from '../../shared/qos.ts';

const GATED = 'Scheduling is blocked due to non-empty scheduling gates';

function addKeys(holder: Json, keys: Json, operator: 'In' | 'NotIn', labels: Json): void {
  for (const key of keys ?? []) {
    const value = labels?.[key];
    if (value === undefined || holder.labelSelector === undefined) continue;
    const selector = holder.labelSelector;
    selector.matchExpressions = [...(selector.matchExpressions ?? []), { key, operator, values: [value] }];
  }
}

/** Merges `matchLabelKeys` and `mismatchLabelKeys` into the label selectors, using the new pod's label values. */
function mergeLabelKeys(draft: Draft): void {
  const labels = draft.metadata.labels;
  const { affinity, topologySpreadConstraints } = draft.spec;
  for (const name of ['podAffinity', 'podAntiAffinity'] as const) {
    const part = affinity?.[name];
    if (part === undefined) continue;
    const preferred: readonly Json[] = part.preferredDuringSchedulingIgnoredDuringExecution ?? [];
    const required: readonly Json[] = part.requiredDuringSchedulingIgnoredDuringExecution ?? [];
    for (const term of [...required, ...preferred.map((weighted) => weighted.podAffinityTerm ?? {})]) {
      addKeys(term, term.matchLabelKeys, 'In', labels);
      addKeys(term, term.mismatchLabelKeys, 'NotIn', labels);
    }
  }
  for (const constraint of topologySpreadConstraints ?? []) {
    addKeys(constraint, constraint.matchLabelKeys, 'In', labels);
  }
}

/** Replaces a negative `terminationGracePeriodSeconds` with 1. */
export function repairGrace(spec: Json): void {
  if (spec.terminationGracePeriodSeconds < 0) spec.terminationGracePeriodSeconds = 1;
}

/**
 * Copies each container's deprecated AppArmor annotation to its `securityContext.appArmorProfile`, if that is unset.
 */
function migrateAppArmor({ metadata, spec }: Draft): void {
  if (spec.os?.name === 'windows') return;
  eachContainer(spec, 'spec', (container) => {
    const profile = profileOf(metadata.annotations[APPARMOR + container.name] ?? '');
    if (profile === undefined || deepEqual(profile, spec.securityContext.appArmorProfile)) return;
    container.securityContext = { appArmorProfile: profile, ...container.securityContext };
  });
}

function prepare(draft: Draft, context: StrategyContext): void {
  const spec = draft.spec;
  if (draft.metadata.annotations !== undefined) migrateAppArmor(draft);
  draft.metadata.generation = 1;
  repairGrace(spec);
  mirrorServiceAccount(spec);
  if (spec.affinity !== undefined || spec.topologySpreadConstraints !== undefined) mergeLabelKeys(draft);
  const claimedClass: string | undefined = draft.status?.qosClass;
  draft.status = { phase: 'Pending' };
  if ((spec.schedulingGates?.length ?? 0) > 0) {
    draft.status.conditions = [
      {
        type: 'PodScheduled',
        status: 'False',
        lastProbeTime: null,
        lastTransitionTime: rfc3339(context.clock.now()),
        reason: 'SchedulingGated',
        message: GATED,
      },
    ];
  }
  draft.status.qosClass = claimedClass ?? qosClass(spec);
}

/** Validates a pod on create and update. Pods are validated more strictly than pod templates. */
export function validatePod(object: KubeObject, errors: FieldErrors): void {
  const spec = object.spec;
  const { name = '', annotations } = object.metadata;
  validatePodAnnotations(annotations, spec, 'metadata.annotations', errors);
  validatePodSpec(spec, 'spec', { isPod: true, name }, errors);
  if (!spec.serviceAccountName) {
    const volumes: readonly Json[] = spec.volumes ?? [];
    for (let v = 0; v < volumes.length; v++) {
      const sources: readonly Json[] = volumes[v].projected?.sources ?? [];
      for (let i = 0; i < sources.length; i++) {
        if (sources[i].serviceAccountToken === undefined) continue;
        errors.forbidden(
          `spec.volumes[${v}].projected.sources[${i}].serviceAccountToken`,
          'must not be specified when serviceAccountName is not set',
        );
      }
    }
  }
  if (spec.containers) validateImageWhitespace(spec.containers, 'spec.containers', 0, errors);
  if (spec.initContainers) validateImageWhitespace(spec.initContainers, 'spec.initContainers', 0, errors);
}

function validate(object: KubeObject, errors: FieldErrors): void {
  validatePod(object, errors);
  if ((object.spec.ephemeralContainers?.length ?? 0) > 0) {
    errors.forbidden('spec.ephemeralContainers', 'cannot be set on create');
  }
  if (object.spec.nodeName && (object.spec.schedulingGates?.length ?? 0) > 0) {
    errors.forbidden('spec.nodeName', 'cannot be set until all schedulingGates have been cleared');
  }
  validateProfilesAgree(object.metadata.annotations, object.spec, 'spec', errors);
}

export const podCreate: CreateStrategy = {
  prepare,
  validate,
  warnings: (object) => [...nameWarnings(object, "the Pod's hostname"), ...podWarnings(object)],
};
