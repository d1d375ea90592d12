import { deepEqual, isRecord } from '../../base/json.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import type { ScaleMapping } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import { fieldsOf, jsonPath } from './json-path.ts';

/** `subresources.scale` of a CRD version. */
export interface ScalePaths {
  readonly specReplicasPath: string;
  readonly statusReplicasPath: string;
  readonly labelSelectorPath?: string;
}

const MAX_REPLICAS = 2 ** 31 - 1;

function readNumber(path: string | undefined): (object: KubeObject) => number {
  if (path === undefined) return () => 0;
  const read = jsonPath(path);
  return (object) => {
    const [value] = read(object);
    return typeof value === 'number' ? value : 0;
  };
}

export function scaleMapping(scale: ScalePaths): ScaleMapping {
  const steps = fieldsOf(scale.specReplicasPath);
  const selector = scale.labelSelectorPath === undefined ? null : jsonPath(scale.labelSelectorPath);
  return {
    path: steps,
    specReplicas: readNumber(scale.specReplicasPath),
    statusReplicas: readNumber(scale.statusReplicasPath),
    selector: (object) => {
      const value = selector?.(object)[0];
      return typeof value === 'string' ? value : '';
    },
    setReplicas: (draft, replicas) => {
      let place: Record<string, unknown> = draft;
      for (const step of steps.slice(0, -1)) {
        if (!isRecord(place[step])) place[step] = {};
        place = place[step] as Record<string, unknown>;
      }
      place[steps.at(-1)!] = replicas;
    },
  };
}

/**
 * Returns a validator for the replica counts and the label selector that a CRD's scale subresource points to. A value
 * that an update leaves unchanged always passes, because earlier Perdure releases stored these values without
 * validation.
 */
export function scaleValidator(
  scale: ScalePaths,
): (object: KubeObject, old: KubeObject | undefined, errors: FieldErrors) => void {
  const paths = [scale.specReplicasPath, scale.statusReplicasPath, scale.labelSelectorPath];
  const readers = paths.flatMap((path) => (path === undefined ? [] : [{ path, read: jsonPath(path) }]));
  return (object, old, errors) => {
    for (const { path, read } of readers) {
      const [value] = read(object);
      if (value === undefined || (old !== undefined && deepEqual(read(old)[0], value))) continue;
      if (path === scale.labelSelectorPath) {
        if (typeof value !== 'string') errors.invalid(path, value, 'should be a string');
      } else if (typeof value !== 'number' || !Number.isInteger(value) || value < 0) {
        errors.invalid(path, value, 'should be a non-negative integer');
      } else if (value > MAX_REPLICAS) errors.invalid(path, value, `should be less than or equal to ${MAX_REPLICAS}`);
    }
  };
}
