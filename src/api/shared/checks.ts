import { byteLength, dns1123Label, labelValue, portName, qualifiedName } from '../../base/names.ts';
import { type FieldErrors, quote } from '../../schema/field-errors.ts';
import type { Json } from './json.ts';

export const NON_NEGATIVE = 'must be greater than or equal to 0';
export const IMMUTABLE = 'field is immutable';
const PORT_RANGE = 'must be between 1 and 65535, inclusive';
const ANNOTATION_BYTES = 256 * 1024;

/** Adds one `Invalid value` error per message. */
export function invalidEach(messages: readonly string[], field: string, value: unknown, errors: FieldErrors): void {
  for (const message of messages) errors.invalid(field, value, message);
}

/** Rejects a negative number. An absent number is accepted, because it counts as zero, as in Go. */
export function nonNegative(value: number | undefined, field: string, errors: FieldErrors): void {
  if (value !== undefined && value < 0) errors.invalid(field, value, NON_NEGATIVE);
}

/**
 * Adds an `Unsupported value` error that lists the supported values in the given order. The order must match upstream's
 * message. If upstream keeps the values in a set, it prints them sorted: use `errors.notSupported` in that case.
 */
export function notOneOf(field: string, value: unknown, supported: readonly string[], errors: FieldErrors): void {
  errors.add('notSupported', field, value, `supported values: ${supported.map(quote).join(', ')}`);
}

export function validateDnsLabel(value: string, field: string, errors: FieldErrors): void {
  invalidEach(dns1123Label(value), field, value, errors);
}

export function validateLabelName(key: string, field: string, errors: FieldErrors): void {
  invalidEach(qualifiedName(key), field, key, errors);
}

/** Validates label keys and values. Errors are reported at the map's path. */
export function validateLabels(labels: Json, field: string, errors: FieldErrors): void {
  for (const key in labels) {
    invalidEach(qualifiedName(key), field, key, errors);
    invalidEach(labelValue(labels[key]), field, labels[key], errors);
  }
}

/** Validates annotation keys (case-insensitively) and the total size limit of 256 KiB. */
export function validateAnnotations(annotations: Json, field: string, errors: FieldErrors): void {
  let bytes = 0;
  for (const key in annotations) {
    invalidEach(qualifiedName(key.toLowerCase()), field, key, errors);
    bytes += Buffer.byteLength(key) + Buffer.byteLength(annotations[key]);
  }
  if (bytes > ANNOTATION_BYTES) errors.tooLong(field, ANNOTATION_BYTES);
}

export function validatePort(port: number, field: string, errors: FieldErrors): void {
  if (port < 1 || port > 65535) errors.invalid(field, port, PORT_RANGE);
}

/** Validates a port number, or the name of a container port. */
export function validatePortOrName(port: number | string | undefined, field: string, errors: FieldErrors): void {
  if (typeof port === 'string') invalidEach(portName(port), field, port, errors);
  else validatePort(port ?? 0, field, errors);
}

/** Validates a POSIX user or group ID: 0 to 2^31-1. */
export function validateId(id: number | undefined, field: string, errors: FieldErrors): void {
  if (id !== undefined && (id < 0 || id > 2147483647)) {
    errors.invalid(field, id, 'must be between 0 and 2147483647, inclusive');
  }
}

/** Visits the items of a list, each with its path. */
export function eachItem(
  list: readonly Json[] | undefined | null,
  field: string,
  visit: (item: Json, at: string, index: number) => void,
): void {
  if (list) for (let i = 0; i < list.length; i++) visit(list[i], `${field}[${i}]`, i);
}

/** Validates a required value that must be in a fixed set. */
export function oneOf(
  value: string | undefined | null,
  allowed: readonly string[],
  field: string,
  errors: FieldErrors,
): void {
  if (!value) errors.required(field);
  else if (!allowed.includes(value)) notOneOf(field, value, allowed, errors);
}

/** Validates an optional value that must be in a fixed set. The empty string is validated like any other value. */
export function optionalOneOf(
  value: string | undefined,
  allowed: readonly string[],
  field: string,
  errors: FieldErrors,
): void {
  if (value !== undefined && !allowed.includes(value)) notOneOf(field, value, allowed, errors);
}

/** Validates a required string with a rule such as `dns1123Label`. */
export function requiredName(
  value: string | undefined | null,
  rule: (name: string) => readonly string[],
  field: string,
  errors: FieldErrors,
): void {
  if (!value) errors.required(field);
  else invalidEach(rule(value), field, value, errors);
}

export function limitBytes(value: string | undefined, max: number, field: string, errors: FieldErrors): void {
  if (value !== undefined && byteLength(value) > max) errors.tooLong(field, max);
}

/** Returns a function that reports whether it has been called with the same key before. */
export function repeats(): (key: unknown) => boolean {
  const seen = new Set<unknown>();
  return (key) => seen.size === seen.add(key).size;
}
