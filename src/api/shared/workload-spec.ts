import type { FieldErrors } from '../../schema/field-errors.ts';
import type { KubeObject } from '../../schema/object.ts';
import { nonNegative } from './checks.ts';
import type { Json } from './json.ts';
import { isEmptySelector, validateLabelSelector } from './label-selector.ts';
import { validatePodTemplate, validateServingTemplate, validateTemplateLabels } from './pod-template.ts';
import { podTemplateWarnings } from './pod-warnings.ts';
import { matcherOrNull } from './selector-use.ts';

/**
 * Validates the selector and pod template of a Deployment or ReplicaSet. To match upstream, the messages are the same
 * for both kinds: selector errors say "deployment", and template errors say "ReplicaSet".
 */
export function validateSelectedTemplate(spec: Json, errors: FieldErrors): void {
  const selector = spec.selector ?? undefined;
  const before = errors.list.length;
  let malformed = false;
  if (selector === undefined) errors.required('spec.selector');
  else {
    validateLabelSelector(selector, 'spec.selector', errors);
    malformed = errors.list.length > before;
    if (isEmptySelector(selector)) {
      errors.invalid('spec.selector', selector, 'empty selector is invalid for deployment');
    }
  }
  const matcher = malformed ? null : matcherOrNull(selector);
  if (matcher === null) {
    errors.invalid('spec.selector', selector, 'invalid label selector');
    return;
  }
  validateTemplateLabels(spec.template, matcher, 'spec.template', errors);
  validatePodTemplate(spec.template, 'spec.template', errors);
  validateServingTemplate(spec.template, 'ReplicaSet', 'spec.template', errors);
}

/**
 * Validates the status counts. The fields listed in `names` must not be negative. The fields listed in `parts` must not
 * exceed status.replicas.
 */
export function validateReplicaCounts(
  object: KubeObject,
  names: readonly string[],
  parts: readonly string[],
  errors: FieldErrors,
): void {
  const status = object.status ?? {};
  for (const name of names) nonNegative(status[name], `status.${name}`, errors);
  const replicas: number = status.replicas ?? 0;
  for (const name of parts) {
    const count: number = status[name] ?? 0;
    if (count > replicas) errors.invalid(`status.${name}`, count, 'cannot be greater than status.replicas');
  }
  const available: number = status.availableReplicas ?? 0;
  if (available > (status.readyReplicas ?? 0)) {
    errors.invalid('status.availableReplicas', available, 'cannot be greater than readyReplicas');
  }
}

/** Rejects an update that lowers or removes `status.collisionCount`. */
export function validateCollisions(object: KubeObject, old: KubeObject, errors: FieldErrors): void {
  const before = old.status?.collisionCount;
  const count: number | undefined = object.status?.collisionCount;
  if (before !== undefined && (count === undefined || count < before)) {
    errors.invalid('status.collisionCount', count ?? 0, 'cannot be decremented');
  }
}

export const replicaScale = (selector: (object: KubeObject) => string) => ({
  specReplicas: (object: KubeObject): number => object.spec?.replicas ?? 0,
  statusReplicas: (object: KubeObject): number => object.status?.replicas ?? 0,
  selector,
  setReplicas: (draft: Json, replicas: number): void => {
    draft.spec.replicas = replicas;
  },
});

/**
 * Returns the warnings for `spec.template`. `old` is null on create. An update gets warnings only if it changes the
 * generation.
 */
export function templateWarnings(object: KubeObject, old: KubeObject | null): readonly string[] {
  if (old !== null && object.metadata.generation === old.metadata.generation) return [];
  return podTemplateWarnings(object.spec.template, 'spec.template');
}
