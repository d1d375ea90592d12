import type { FieldErrorKind, FieldErrors } from '../field-errors.ts';
import { hasRules, validateRules } from './rules.ts';
import type { Schema } from './schema.ts';
import { validateSchema } from './validate.ts';

/** Errors that keep rules from being evaluated (apiextensions-apiserver pkg/registry/customresource, hasBlockingErr). */
const BLOCKING: ReadonlySet<FieldErrorKind> = new Set([
  'notSupported',
  'required',
  'tooLong',
  'tooMany',
  'typeInvalid',
]);
const UNCHECKED =
  'some validation rules were not checked because the object was invalid; correct the existing errors to complete validation';

/**
 * Validates an object against its schema and CEL rules. The CEL rules are skipped if `errors` contains a BLOCKING
 * error, even one that was added before this call. `old` is undefined on create.
 */
export function validateObject(value: unknown, old: unknown, schema: Schema, errors: FieldErrors): void {
  validateSchema(value, schema, '', errors, old);
  if (!hasRules(schema)) return;
  if (errors.list.some(({ kind }) => BLOCKING.has(kind))) errors.invalid('<nil>', null, UNCHECKED);
  else validateRules(value, old, schema, '', errors);
}
