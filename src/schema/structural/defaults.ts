import { deepEqual } from '../../base/json.ts';
import { type FieldError, FieldErrors } from '../field-errors.ts';
import { prune } from './prune.ts';
import { hasRules, validateRules } from './rules.ts';
import type { Schema } from './schema.ts';
import { validateSchema } from './validate.ts';

/**
 * Validates a schema's `default` value against that schema. The paths in the returned errors are relative to the value.
 * `validateDefaults` prefixes them with the path of the `default` field, as upstream does.
 */
function judge(value: unknown, schema: Schema): readonly FieldError[] {
  const errors = new FieldErrors();
  validateSchema(value, schema, '', errors);
  if (errors.list.length === 0 && hasRules(schema)) {
    validateRules(value, value, schema, '', errors, false);
    if (errors.list.length === 0) validateRules(value, undefined, schema, '', errors, false);
  }
  return errors.list;
}

/** Checks that every `default` in a schema is a value that the schema accepts, and adds failures to `errors`. */
export function validateDefaults(schema: Schema, field: string, errors: FieldErrors, root = true): void {
  const { default: value } = schema;
  if (value !== undefined && value !== null) {
    const at = `${field}.default`;
    for (const key of root ? ['apiVersion', 'kind'] : [])
      if (!Object.hasOwn(Object(value), key)) errors.required(`${at}.${key}`);
    const unknown: string[] = [];
    const pruned = prune(value, schema, '', unknown, root);
    if (!deepEqual(pruned, value)) errors.invalid(at, value, 'must not have unknown fields');
    for (const error of judge(pruned, schema)) {
      const nowhere = error.field === '' || error.field === '<nil>';
      errors.list.push({ ...error, field: nowhere ? at : `${at}.${error.field}` });
    }
  }
  if (schema.items !== undefined) validateDefaults(schema.items, `${field}.items`, errors, false);
  for (const [name, property] of Object.entries(schema.properties ?? {})) {
    if (!root || !['apiVersion', 'kind', 'metadata'].includes(name)) {
      validateDefaults(property, `${field}.properties[${name}]`, errors, false);
    }
  }
}
