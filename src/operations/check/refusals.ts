import { statefulSet } from '../../api/apps/stateful-set.ts';
import { KINDS } from '../../api/index.ts';
import type { Manifest } from '../../client/manifests/index.ts';
import { kindOf } from '../../client/target-of.ts';
import { FieldErrors, fieldErrorText } from '../../schema/field-errors.ts';
import type { StrategyContext } from '../../schema/kind.ts';
import { groupVersion, type KubeObject } from '../../schema/object.ts';

/** No CRD can have these groups, so a kind that they lack is a typo. */
const BUILT_IN_GROUP = /^((apps|batch|policy|autoscaling)\/)?[^/]*$/;

/** Why the API server would not know an object that is spelled almost like a built-in kind; null if it is none. */
export function misspelling({ object }: Manifest): string | null {
  if (kindOf(object) !== undefined || !BUILT_IN_GROUP.test(object.apiVersion)) return null;
  const meant = KINDS.find(({ kind }) => kind.toLowerCase() === object.kind.toLowerCase());
  const written = `there is no kind ${object.kind} in ${object.apiVersion}`;
  if (meant === undefined) return object.apiVersion === 'apps/v1' ? written : null;
  // Another version of the right group may be served by an older cluster.
  const isOtherVersion =
    meant.kind === object.kind && meant.group !== '' && object.apiVersion.startsWith(`${meant.group}/`);
  if (isOtherVersion && meant !== statefulSet) return null;
  return `${written}; write ${meant.kind} in ${groupVersion(meant.group, meant.version)}`;
}

/** Why the API server would refuse to create a StatefulSet that has its defaults; empty if it would not. */
export function invalidFields(set: KubeObject): readonly string[] {
  const errors = new FieldErrors();
  // A StatefulSet is validated without looking at its surroundings.
  statefulSet.create?.validate?.(set, errors, { gates: {} } as StrategyContext);
  return errors.list.map(fieldErrorText);
}
