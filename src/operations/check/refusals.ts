import { statefulSet } from '../../api/apps/stateful-set.ts';
import { KINDS } from '../../api/index.ts';
import type { Manifest } from '../../client/manifests/index.ts';
import { kindOf } from '../../client/target-of.ts';
import { FieldErrors, fieldErrorText } from '../../schema/field-errors.ts';
import type { Draft, StrategyContext } from '../../schema/kind.ts';
import { validateMetadata } from '../../schema/metadata.ts';
import { groupVersion, type KubeObject } from '../../schema/object.ts';

/**
 * Matches apiVersions such as `v1` and `apps/v1`. A CRD cannot add kinds to these API groups, so an unknown kind in one
 * of them must be a typo.
 */
const BUILT_IN_GROUP = /^((apps|batch|policy|autoscaling)\/)?[^/]*$/;

/** The error for an object whose kind or apiVersion is a misspelling of a built-in one, or null. */
export function misspelling({ object }: Manifest): string | null {
  if (kindOf(object) !== undefined || !BUILT_IN_GROUP.test(object.apiVersion)) return null;
  const intended = KINDS.find(({ kind }) => kind.toLowerCase() === object.kind.toLowerCase());
  const unknown = `there is no kind ${object.kind} in ${object.apiVersion}`;
  if (intended === undefined) return object.apiVersion === 'apps/v1' ? unknown : null;
  // A different version of the right API group is not always a typo. An older cluster may serve that version.
  const isOtherVersion =
    intended.kind === object.kind && intended.group !== '' && object.apiVersion.startsWith(`${intended.group}/`);
  if (isOtherVersion && intended !== statefulSet) return null;
  return `${unknown}. Use ${intended.kind} in ${groupVersion(intended.group, intended.version)}`;
}

/** The kinds that are validated. Other kinds need state that manifests do not have, such as a Job's UID. */
const VALIDATED = /^(StatefulSet|Service|PodDisruptionBudget|NetworkPolicy|ConfigMap|StorageClass|CronJob)$/;

/** The validation errors with which the API server would reject a new, defaulted object. */
export function invalidFields(object: KubeObject): readonly string[] {
  const kind = kindOf(object);
  if (kind === undefined || !VALIDATED.test(object.kind)) return [];
  const errors = new FieldErrors();
  const context = { gates: {} } as StrategyContext;
  const draft = structuredClone(object) as Draft;
  kind.create?.prepare?.(draft, context);
  if (object.metadata.name) validateMetadata(draft as KubeObject, kind, errors);
  kind.create?.validate?.(draft as KubeObject, errors, context);
  return errors.list.map(fieldErrorText);
}
