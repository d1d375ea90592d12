import { deepEqual, isRecord } from '../../base/json.ts';
import { CelError } from '../../schema/cel/index.ts';
import { toJson } from '../../schema/cel/to-json.ts';
import type { Draft } from '../../schema/kind.ts';
import { isAtomic, memberType } from '../../schema/managed-fields/elements.ts';
import { mergeObjects } from '../../schema/managed-fields/merge.ts';
import { typingProblem } from '../../schema/managed-fields/typing.ts';
import { applyJsonPatch } from '../../schema/patch/json-patch.ts';
import { StatusError } from '../../schema/status.ts';
import { structOf } from '../../schema/structure.ts';
import type { TypeRef } from '../../schema/types.ts';
import type { AdmissionPlugin, Attributes } from '../admission/plugin.ts';
import { takeScale, withScale } from '../admission/scale-view.ts';
import { decodeSent, errorText } from '../resources/decoding.ts';
import { anyPolicies, type Bound, boundPolicies, Misconfigured, type PolicySpec, paramsOf } from './bindings.ts';
import { Expressions, meets } from './expressions.ts';

interface Mutation {
  readonly patchType: 'ApplyConfiguration' | 'JSONPatch';
  readonly applyConfiguration?: { readonly expression: string };
  readonly jsonPatch?: { readonly expression: string };
}

interface Spec extends PolicySpec {
  readonly mutations?: readonly Mutation[];
  readonly reinvocationPolicy?: 'Never' | 'IfNeeded';
}

type Json = Record<string, unknown>;

/**
 * Returns the paths of the atomic lists, maps and structs in an apply configuration. An atomic value is replaced as a
 * whole, so a policy that set part of the value would drop the rest. The caller therefore rejects any configuration
 * that contains an atomic value.
 */
function atomicPaths(type: TypeRef, value: unknown, path: string): readonly string[] {
  if (type.kind === 'scalar' || value === null || typeof value !== 'object') return [];
  const own = isAtomic(type) ? [path] : [];
  if (Array.isArray(value)) {
    if (type.kind !== 'list') return own;
    return [...own, ...value.flatMap((item, i) => atomicPaths(type.element, item, `${path}[${i}]`))];
  }
  const below = Object.entries(value).flatMap(([key, item]) => {
    const inner = memberType(type, key);
    return inner === null ? [] : atomicPaths(inner, item, `${path}.${key}`);
  });
  return [...own, ...below];
}

function applied(object: Json, configuration: unknown, { kind }: Bound<Spec>, as: Attributes['as']): Json {
  if (!isRecord(configuration)) throw new CelError('unsupported return type from ApplyConfiguration expression');
  const struct = as?.kind === 'Scale' ? structOf('io.k8s.api.autoscaling.v1.Scale') : kind.definition.struct;
  const config = { ...configuration, apiVersion: object.apiVersion, kind: object.kind };
  const problem = typingProblem(struct, config);
  if (problem !== null)
    throw new CelError(`error applying patch: failed to convert patch object to typed object: ${problem}`);
  const atomic = atomicPaths({ kind: 'struct', struct }, config, '');
  if (atomic.length > 0) {
    const why = `may not mutate atomic arrays, maps or structs: ${atomic.join(', ')}`;
    throw new CelError(`error applying patch: invalid ApplyConfiguration: ${why}`);
  }
  return mergeObjects(struct, object, config);
}

function patched(object: Json, operations: unknown): Json {
  if (!Array.isArray(operations)) {
    throw new CelError('type mismatch: JSONPatchType.expression should evaluate to array');
  }
  try {
    return applyJsonPatch(object, operations) as Json;
  } catch (error) {
    // A failed `test` operation means that the patch is skipped.
    if (/test failed|testing value/i.test(errorText(error))) return object;
    throw new CelError(`JSON Patch: ${errorText(error)}`);
  }
}

function mutate(mutation: Mutation, expressions: Expressions, bound: Bound<Spec>, attributes: Attributes): void {
  const object = attributes.object!;
  const { expression } = (mutation.patchType === 'JSONPatch' ? mutation.jsonPatch : mutation.applyConfiguration)!;
  const result = toJson(expressions.evaluate(expression));
  const before = JSON.parse(JSON.stringify(object)) as Json;
  const after =
    mutation.patchType === 'JSONPatch' ? patched(before, result) : applied(before, result, bound, attributes.as);
  if (deepEqual(after, before)) return;
  if (attributes.as !== undefined) {
    replace(object, after as Draft);
    return;
  }
  const next = decodeSent(after, attributes.kind.body).draft;
  attributes.kind.definition.defaults?.(next);
  replace(object, next);
}

function replace(object: Draft, next: Draft): void {
  for (const key of Object.keys(object)) delete object[key];
  Object.assign(object, next);
}

/** Applies all mutations of one policy binding to the object. Throws CelError or Misconfigured. */
function carryOut(bound: Bound<Spec>, attributes: Attributes): void {
  const { spec, kind } = bound;
  for (const param of paramsOf(bound, attributes)) {
    if (!meets(spec.matchConditions ?? [], new Expressions(attributes, kind, param, spec.variables))) continue;
    for (const mutation of spec.mutations ?? []) {
      // Each mutation sees the result of the previous ones.
      mutate(mutation, new Expressions(attributes, kind, param, spec.variables), bound, attributes);
    }
  }
}

function refuse({ kind, name, object }: Attributes, { policy, binding }: Bound<Spec>, why: string): never {
  const message = `policy '${policy}' with binding '${binding.metadata.name}' denied request: ${why}`;
  const { group, resource } = kind.subject;
  throw new StatusError(403, 'Invalid', message, {
    name: name || object?.metadata.name || 'Unknown',
    ...(group === '' ? {} : { group }),
    kind: resource,
    causes: [{ message }],
  });
}

/**
 * The requests that this plugin has already handled, used to detect a second pass. Admission runs again after a policy
 * or webhook changes the object, and that pass applies only the policies with `reinvocationPolicy: IfNeeded`.
 */
const seen = new WeakSet<Attributes>();

/** Applies MutatingAdmissionPolicies (KEP-3962) in sequence. */
export const mutatingPolicies: AdmissionPlugin = {
  name: 'MutatingAdmissionPolicy',
  resources: ['*'],
  operations: ['CREATE', 'UPDATE'],
  admit(request) {
    if (request.object === null || !anyPolicies('mutatingadmissionpolicies', request)) return;
    const isRerun = seen.has(request);
    seen.add(request);
    const attributes = withScale(request);
    const { core } = request;
    const object = attributes.object!;
    const policies = boundPolicies<Spec>('mutatingadmissionpolicies', attributes);
    if (policies.length === 0) return;
    const before = JSON.stringify(object);
    for (const bound of policies) {
      if (isRerun && bound.spec.reinvocationPolicy !== 'IfNeeded') continue;
      try {
        carryOut(bound, attributes);
      } catch (error) {
        if (!(error instanceof CelError) && !(error instanceof Misconfigured)) throw error;
        if (bound.spec.failurePolicy !== 'Ignore') refuse(attributes, bound, error.message);
      }
    }
    if (JSON.stringify(object) === before) return;
    takeScale(request, attributes);
    if (!isRerun && attributes.as === undefined) core.admission.admit(request);
  },
};
