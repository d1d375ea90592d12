import { type StatusCause, StatusError } from './status.ts';

/** The field error types of apimachinery's field package: the printed label and the cause's reason. */
const LABEL = {
  required: ['Required value', 'FieldValueRequired'],
  invalid: ['Invalid value', 'FieldValueInvalid'],
  typeInvalid: ['Invalid value', 'FieldValueTypeInvalid'],
  notSupported: ['Unsupported value', 'FieldValueNotSupported'],
  duplicate: ['Duplicate value', 'FieldValueDuplicate'],
  notFound: ['Not found', 'FieldValueNotFound'],
  forbidden: ['Forbidden', 'FieldValueForbidden'],
  tooLong: ['Too long', 'FieldValueTooLong'],
  tooMany: ['Too many', 'FieldValueTooMany'],
  tooFew: ['Too few', 'FieldValueTooFew'],
  tooShort: ['Too short', 'FieldValueTooShort'],
  internal: ['Internal error', 'InternalError'],
} as const;

export type FieldErrorKind = keyof typeof LABEL;

export interface FieldError {
  readonly kind: FieldErrorKind;
  readonly field: string;
  readonly value?: unknown;
  readonly detail?: string;
}

const WITHOUT_VALUE: ReadonlySet<FieldErrorKind> = new Set([
  'required',
  'forbidden',
  'tooLong',
  'tooShort',
  'internal',
]);

/** Pass this as a field error's `value` to leave the value out of the message. */
export const OMITTED: unique symbol = Symbol('omitted');

/**
 * Quotes text like Go's %q. JSON quoting gives the same result for all characters that occur in names and enum values.
 */
export function quote(text: string): string {
  return JSON.stringify(text);
}

function shown(value: unknown): string {
  if (typeof value === 'string') return quote(value);
  if (value === undefined) return 'null';
  if (value === null || typeof value === 'number' || typeof value === 'boolean') return String(value);
  // Escape HTML characters, as Go's JSON encoder does.
  return JSON.stringify(value).replace(
    /[<>&\u2028\u2029]/g,
    (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/** The error without its path. */
function fieldErrorBody(error: FieldError): string {
  const bare = WITHOUT_VALUE.has(error.kind) || error.value === OMITTED;
  const head = bare ? LABEL[error.kind][0] : `${LABEL[error.kind][0]}: ${shown(error.value)}`;
  return error.detail === undefined || error.detail === '' ? head : `${head}: ${error.detail}`;
}

export function fieldErrorText(error: FieldError): string {
  return `${error.field}: ${fieldErrorBody(error)}`;
}

/** Collects field errors by path. Validators add to it instead of throwing. */
export class FieldErrors {
  readonly list: FieldError[] = [];
  add(kind: FieldErrorKind, field: string, value?: unknown, detail?: string): void {
    this.list.push({ kind, field, value, ...(detail === undefined ? {} : { detail }) });
  }
  required(field: string, detail?: string): void {
    this.add('required', field, undefined, detail);
  }
  invalid(field: string, value: unknown, detail: string): void {
    this.add('invalid', field, value, detail);
  }
  forbidden(field: string, detail: string): void {
    this.add('forbidden', field, undefined, detail);
  }
  duplicate(field: string, value: unknown): void {
    this.add('duplicate', field, value);
  }
  /** `supported` is printed sorted, as upstream does. */
  notSupported(field: string, value: unknown, supported: readonly string[]): void {
    this.add('notSupported', field, value, `supported values: ${[...supported].sort().map(quote).join(', ')}`);
  }
  tooLong(field: string, maxBytes: number): void {
    this.add('tooLong', field, undefined, `may not be more than ${maxBytes} ${maxBytes === 1 ? 'byte' : 'bytes'}`);
  }
  tooMany(field: string, actual: number, max: number): void {
    this.add('tooMany', field, actual, `must have at most ${max} ${max === 1 ? 'item' : 'items'}`);
  }
}

/** Builds the 422 Invalid error for an object of `kind` (such as `StatefulSet`). */
export function invalidStatus(
  kind: { readonly group: string; readonly kind: string },
  name: string,
  errors: readonly FieldError[],
): StatusError {
  const texts = [...new Set(errors.map(fieldErrorText))];
  const body = texts.length === 1 ? texts[0]! : `[${texts.join(', ')}]`;
  const qualified = kind.group === '' ? kind.kind : `${kind.kind}.${kind.group}`;
  const causes: StatusCause[] = errors.map((error) => ({
    reason: LABEL[error.kind][1],
    message: fieldErrorBody(error),
    field: error.field,
  }));
  return new StatusError(422, 'Invalid', `${qualified} "${name}" is invalid: ${body}`, {
    ...(name === '' ? {} : { name }),
    ...(kind.group === '' ? {} : { group: kind.group }),
    ...(kind.kind === '' ? {} : { kind: kind.kind }),
    causes,
  });
}
