import { FieldErrors, fieldErrorText } from '../../schema/field-errors.ts';
import type { KubeObject } from '../../schema/object.ts';
import { prune } from '../../schema/structural/prune.ts';
import type { Schema } from '../../schema/structural/schema.ts';
import { validateObject } from '../../schema/structural/validate-object.ts';
import { OperationError } from '../base/context.ts';
import { DATA_PROFILE_CRD } from '../crds/data-profile.ts';
import { type DataProfile, FACT_NAMES, profileOf } from '../databases/profile.ts';

/**
 * Validates a DataProfile that has not passed through an API server, and returns its profile. The check is stricter
 * than the CRD's schema, because it rejects unrecognized fact names.
 */
export function checkedProfile(object: KubeObject): DataProfile {
  const schema: Schema = DATA_PROFILE_CRD.spec.versions[0].schema.openAPIV3Schema;
  const unknown: string[] = [];
  const errors = new FieldErrors();
  validateObject(prune(object, schema, '', unknown, true), undefined, schema, errors);
  const problems = [...unknown.map((path) => `unknown field ${path}`), ...errors.list.map(fieldErrorText)];
  const profile = problems.length === 0 ? profileOf(object) : null;
  for (const name of profile?.observe.flatMap(({ facts }) => Object.keys(facts)) ?? [])
    if (!(FACT_NAMES as readonly string[]).includes(name)) problems.push(`unknown fact ${name}`);
  if (profile === null || problems.length > 0)
    throw new OperationError(`DataProfile ${object.metadata.name} is invalid: ${problems.join('; ')}`);
  return profile;
}
