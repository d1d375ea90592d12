import { deepEqual, isRecord } from '../../base/json.ts';
import type { ManagedFieldsEntry } from '../../schema/object.ts';

type Fields = Record<string, unknown>;

/** The field set of a manager that owns `spec.replicas` of a Scale. */
const SCALE_FIELDS: Fields = { 'f:spec': { 'f:replicas': {} } };
const SCALE_VERSION = 'autoscaling/v1';

function has(fields: unknown, path: readonly string[]): boolean {
  const [step, ...rest] = path;
  if (step === undefined) return true;
  return isRecord(fields) && Object.hasOwn(fields, `f:${step}`) && has(fields[`f:${step}`], rest);
}

/** Removes a path from a field set; returns undefined if the set becomes empty. */
function without(fields: Fields, [step, ...rest]: readonly string[]): Fields | undefined {
  const { [`f:${step}`]: inner, ...others } = fields;
  const kept = rest.length === 0 || !isRecord(inner) ? undefined : without(inner, rest);
  const left = kept === undefined ? others : { ...others, [`f:${step}`]: kept };
  return Object.keys(left).length === 0 ? undefined : left;
}

function only(path: readonly string[]): Fields {
  return path.reduceRight<Fields>((inner, step) => ({ [`f:${step}`]: inner }), {});
}

function merged(a: Fields, b: Fields): Fields {
  const out = { ...a };
  for (const [key, value] of Object.entries(b)) {
    const own = out[key];
    out[key] = isRecord(own) && isRecord(value) ? merged(own, value) : value;
  }
  return out;
}

/**
 * Builds the managedFields of a Scale from the `entries` of the scaled object, such as a StatefulSet. Includes only the
 * entries that own the replicas field at `path` (apimachinery pkg/util/managedfields).
 */
export function toScaleFields(
  entries: readonly ManagedFieldsEntry[],
  path: readonly string[],
): readonly ManagedFieldsEntry[] {
  return entries
    .filter(({ fieldsV1 }) => has(fieldsV1, path))
    .map((entry) => ({ ...entry, apiVersion: SCALE_VERSION, fieldsV1: SCALE_FIELDS }) as ManagedFieldsEntry);
}

const sameManager = (a: ManagedFieldsEntry, b: ManagedFieldsEntry): boolean =>
  a.manager === b.manager && a.operation === b.operation && (a.subresource ?? '') === (b.subresource ?? '');

/**
 * Returns the scaled object's managedFields after a write to its Scale. The owners of the replicas field are taken from
 * `scale`. All other fields keep their owners from `entries`.
 */
export function fromScaleFields(
  entries: readonly ManagedFieldsEntry[],
  scale: readonly ManagedFieldsEntry[],
  path: readonly string[],
  apiVersion: string,
): readonly ManagedFieldsEntry[] {
  const owners = scale.filter(({ fieldsV1 }) => has(fieldsV1, ['spec', 'replicas']));
  const kept = entries.flatMap((entry): ManagedFieldsEntry[] => {
    if (!has(entry.fieldsV1, path) || owners.some((owner) => sameManager(owner, entry))) return [entry];
    const fieldsV1 = without(entry.fieldsV1 as Fields, path);
    return fieldsV1 === undefined ? [] : [{ ...entry, fieldsV1 } as ManagedFieldsEntry];
  });
  const fresh = owners.filter(
    (owner) => !entries.some((entry) => sameManager(owner, entry) && has(entry.fieldsV1, path)),
  );
  for (const owner of fresh) {
    const at = kept.findIndex((entry) => sameManager(owner, entry));
    const before = (kept[at]?.fieldsV1 ?? {}) as Fields;
    const { time: _, ...untimed } = owner;
    const entry = { ...untimed, apiVersion, subresource: 'scale', fieldsV1: merged(before, only(path)) };
    if (at === -1) kept.push(entry as ManagedFieldsEntry);
    else kept[at] = entry as ManagedFieldsEntry;
  }
  return deepEqual(kept, entries) ? entries : kept;
}
