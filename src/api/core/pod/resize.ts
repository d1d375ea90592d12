import { deepEqual } from '../../../base/json.ts';
import type { FieldErrors } from '../../../schema/field-errors.ts';
import type { Draft, UpdateStrategy } from '../../../schema/kind.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { eachItem } from '../../shared/checks.ts';
import type { Json } from '../../shared/json.ts';
import { MIRROR } from '../../shared/pod-annotations.ts';
import { qosClass } from '../../shared/qos.ts';
import { takeSpecAlone } from '../../shared/transitions.ts';
import { validatePod } from './create.ts';

const LISTS = ['containers', 'initContainers'] as const;
const AMOUNTS = ['requests', 'limits'] as const;

/** Returns a copy of the stored container, with `resources` and `resizePolicy` taken from the resize request. */
function resized(old: Json, { resources, resizePolicy }: Json): Json {
  const { resizePolicy: _, ...rest } = old;
  return { ...rest, resources, ...(resizePolicy && { resizePolicy }) };
}

/**
 * Reduces a resize request to the stored pod plus the requested `resources` and `resizePolicy` values. If the request
 * adds, removes, renames or reorders containers, its container list is kept as sent, so that validation rejects it.
 */
function prepare(draft: Draft, old: KubeObject): void {
  const { resources: _, ...spec } = old.spec;
  for (const list of LISTS) {
    const wanted: readonly Json[] = draft.spec[list] ?? [];
    const before: readonly Json[] = old.spec[list] ?? [];
    const same = wanted.length === before.length && wanted.every(({ name }, i) => name === before[i].name);
    if (wanted.length === 0) delete spec[list];
    else spec[list] = same ? before.map((container, i) => resized(container, wanted[i])) : wanted;
  }
  if (draft.spec.resources !== undefined) spec.resources = draft.spec.resources;
  takeSpecAlone(draft, old, spec);
}

/** The resources that a resize cannot change: all except CPU and memory. */
function fixedPart(resources: Json): Json {
  const others = ({ cpu: _cpu, memory: _memory, ...rest }: Json = {}): Json => rest;
  return [others(resources?.limits), others(resources?.requests)];
}

/**
 * Whether the new container's resource settings differ from the old container's only in CPU and memory.
 *
 * A container with resource claims always fails this check, as it does upstream. Upstream drops the claims from the new
 * container before the comparison, so the two containers always differ.
 */
const isResizeOf = (now: Json, before: Json): boolean =>
  deepEqual(fixedPart(now.resources), fixedPart(before.resources)) &&
  deepEqual(now.resizePolicy, before.resizePolicy) &&
  before.resources?.claims === undefined;

function validateNoneRemoved(now: Json, before: Json, what: string, field: string, errors: FieldErrors): void {
  for (const list of AMOUNTS) {
    if (Object.keys(before?.[list] ?? {}).every((name) => now?.[list]?.[name] !== undefined)) continue;
    errors.forbidden(`${field}.${list}`, `${what} ${list} cannot be removed`);
  }
}

function validatePodLevel(now: Json, before: Json, errors: FieldErrors): void {
  if (now === undefined) {
    if (before !== undefined) errors.forbidden('spec.resources', 'pod-level resources cannot be removed');
    return;
  }
  validateNoneRemoved(now, before, 'pod-level resource', 'spec.resources', errors);
  if (!deepEqual(fixedPart(now), fixedPart(before)))
    errors.forbidden('spec', 'only cpu and memory resources are mutable at pod-level');
}

function hasSameContainers(spec: Json, old: Json, errors: FieldErrors): boolean {
  const before = errors.list.length;
  for (const list of LISTS) {
    if (spec[list]?.length !== old[list]?.length)
      errors.forbidden(`spec.${list}`, `${list} may not be added or removed on resize`);
    else {
      eachItem(old[list], `spec.${list}`, ({ name }, at, i) => {
        if (spec[list][i].name !== name)
          errors.forbidden(`${at}.name`, `${list} may not be renamed or reordered on resize`);
      });
    }
  }
  return errors.list.length === before;
}

function validate(object: KubeObject, old: KubeObject, errors: FieldErrors): void {
  const { spec } = object;
  const unresizable = old.metadata.annotations?.[MIRROR] !== undefined ? 'static' : old.spec.os?.name;
  if (unresizable === 'static' || unresizable === 'windows') {
    errors.forbidden('[]', `${unresizable} pods cannot be resized`);
    return;
  }
  validatePod(object, errors);
  if ((old.status?.qosClass ?? qosClass(old.spec)) !== qosClass(spec)) {
    errors.invalid('spec', object.status?.qosClass, 'Pod QOS Class may not change as a result of resizing');
  }
  const running = old.status?.containerStatuses?.find(({ state }: Json) => state?.running !== undefined);
  const requested = old.spec.containers.find(({ name }: Json) => name === running?.name)?.resources;
  // If a running container has no `resources` in its status, the node does not support resizing. Skip this check for
  // containers without requests or limits, because Perdure's nodes omit the status field for those containers.
  if (running?.resources === undefined && (requested?.requests ?? requested?.limits) !== undefined)
    errors.forbidden('spec', 'Pod running on node without support for resize');
  validatePodLevel(spec.resources, old.spec.resources, errors);
  if (!hasSameContainers(spec, old.spec, errors)) return;
  for (const list of LISTS) {
    eachItem(old.spec[list], `spec.${list}`, (before, at, i) => {
      const { resources } = spec[list][i];
      validateNoneRemoved(resources, before.resources, 'resource', `${at}.resources`, errors);
      if (isResizeOf(spec[list][i], before)) return;
      if (list === 'containers') errors.forbidden('spec', 'only cpu and memory resources are mutable');
      else errors.forbidden(at, 'only cpu and memory resources for init or sidecar containers are mutable');
    });
  }
  if (errors.list.length === 0 && old.spec.resources === undefined && deepEqual(spec.resources, {}))
    errors.forbidden('spec', 'only cpu and memory resources are mutable');
}

/** pods/resize: changes the CPU and memory of a pod and its containers (KEP-1287). */
export const podResize: UpdateStrategy = { prepare, validate };
