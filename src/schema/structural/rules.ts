import { deepEqual, isRecord } from '../../base/json.ts';
import { CelError, type Compiled } from '../cel/index.ts';
import { valueOfJson } from '../cel/json-values.ts';
import { Optional } from '../cel/values.ts';
import { type FieldErrorKind, type FieldErrors, OMITTED } from '../field-errors.ts';
import { type CompiledRule, compiledRules, type RuleSet } from './compiled-rules.ts';
import { at, atKey, fieldSchema, type Rule, type Schema, valueSchema } from './schema.ts';

/** The CEL cost limits for one rule and for all rules of an object, in upstream's units. */
const RULE_LIMIT = 1_000_000;
const OBJECT_LIMIT = 10_000_000;
const MAX_MESSAGE = 5 * 1024;

const REASONS: Readonly<Record<string, FieldErrorKind>> = {
  FieldValueForbidden: 'forbidden',
  FieldValueRequired: 'required',
  FieldValueDuplicate: 'duplicate',
};

const SPENT = 'validation failed due to running out of cost budget, no further validation rules will be run';

const ruleText = ({ message = '', rule }: Rule): string => (message === '' ? rule : message).trim();

/** A value and its path. `old` is the corresponding value in the old object, if there is one. */
interface Place {
  readonly value: unknown;
  readonly old: unknown;
  readonly path: string;
  /**
   * True if the update leaves this value or one of its ancestors unchanged. Rule failures are then ignored
   * (ratcheting).
   */
  readonly unchanged: boolean;
}

/** Evaluates rules until the cost budget is exhausted. */
class Evaluation {
  readonly #errors: FieldErrors;
  #left = OBJECT_LIMIT;

  constructor(errors: FieldErrors) {
    this.#errors = errors;
  }

  get over(): boolean {
    return this.#left < 0;
  }

  check(place: Place, set: RuleSet): void {
    const { schema } = set;
    const self = valueOfJson(place.value, schema);
    const old = place.old === undefined ? undefined : valueOfJson(place.old, schema);
    for (const one of set.rules) {
      if (this.over) return;
      if (one.transition && old === undefined && one.rule.optionalOldSelf !== true) continue;
      if (typeof one.test === 'string') {
        this.#errors.invalid(place.path, schema.type ?? '', `rule compile error: ${one.test}`);
        continue;
      }
      const before = one.rule.optionalOldSelf === true ? (old === undefined ? Optional.NONE : new Optional(old)) : old;
      this.#evaluateRule(place, one, one.test, [self, before], schema);
    }
  }

  #evaluateRule(place: Place, one: CompiledRule, test: Compiled, values: readonly unknown[], schema: Schema): void {
    const result = this.#run(test, values);
    if (this.over) {
      this.#errors.invalid(place.path, schema.type ?? '', SPENT);
      return;
    }
    if (result === true) return;
    if (result instanceof CelError) {
      this.#errors.invalid(place.path, schema.type ?? '', this.#failure(result.message, one.rule));
      return;
    }
    if (place.unchanged && !one.transition) return;
    const message = this.#message(one, values) ?? this.#plain(one.rule);
    const field = one.path === '' ? place.path || '<nil>' : at(place.path, one.path);
    const plain = schema.type === 'object' || schema.type === 'array' ? OMITTED : place.value;
    const kind = REASONS[one.rule.reason ?? ''] ?? 'invalid';
    this.#errors.add(kind, field, plain, kind === 'duplicate' ? undefined : message);
  }

  #plain(rule: Rule): string {
    return (rule.message ?? '') === '' ? `failed rule: ${ruleText(rule)}` : ruleText(rule);
  }

  #failure(why: string, rule: Rule): string {
    if (why.startsWith('no such overload')) {
      const what = 'call arguments did not match a supported operator, function or macro signature';
      return `'${why}': ${what} for rule: ${ruleText(rule)}`;
    }
    if (!why.startsWith('operation cancelled')) return `${why} evaluating rule: ${ruleText(rule)}`;
    this.#left = -1;
    return `'${why}': no further validation rules will be run due to call cost exceeds limit for rule: ${ruleText(rule)}`;
  }

  #run({ program }: Compiled, values: readonly unknown[]): unknown {
    try {
      return program.run(values, RULE_LIMIT, (cost) => {
        this.#left -= cost;
      });
    } catch (error) {
      if (error instanceof CelError) return error;
      throw error;
    }
  }

  /** Evaluates a rule's messageExpression; returns null if there is none or its result is unusable. */
  #message({ message }: CompiledRule, values: readonly unknown[]): string | null {
    if (message === null || typeof message === 'string') return null;
    const result = this.#run(message, values);
    const text = typeof result === 'string' ? result.trim() : '';
    return text === '' || text.includes('\n') || Buffer.byteLength(text) > MAX_MESSAGE ? null : text;
  }
}

/** The item in the old list with the same keys as `item`. Only for lists of type `map`. */
function oldItem(item: unknown, old: unknown, schema: Schema): unknown {
  const keys = schema['x-kubernetes-list-type'] === 'map' ? schema['x-kubernetes-list-map-keys'] : undefined;
  if (keys === undefined || !Array.isArray(old) || !isRecord(item)) return undefined;
  return old.find((other) => isRecord(other) && keys.every((key) => deepEqual(other[key], item[key])));
}

const below = ({ unchanged }: Place, value: unknown, old: unknown, path: string): Place => ({
  value,
  old,
  path,
  unchanged: unchanged || (old !== undefined && deepEqual(value, old)),
});

function walk(place: Place, schema: Schema, evaluation: Evaluation, root: boolean): void {
  const { value, old, path } = place;
  if (value === null || value === undefined || evaluation.over || !hasRules(schema)) return;
  if ((schema['x-kubernetes-validations'] ?? []).length > 0) {
    const rules = compiledRules(schema, root);
    if (rules !== null) evaluation.check(place, rules);
  }
  if (Array.isArray(value)) {
    const { items } = schema;
    if (items === undefined) return;
    for (const [i, item] of value.entries()) {
      walk(below(place, item, oldItem(item, old, schema), at(path, i)), items, evaluation, false);
    }
    return;
  }
  if (!isRecord(value)) return;
  const values = valueSchema(schema);
  const before = isRecord(old) ? old : {};
  for (const key of Object.keys(value)) {
    const field = fieldSchema(schema, key);
    const next = field === undefined ? atKey(path, key) : at(path, key);
    const inner = field ?? values;
    if (inner !== null) walk(below(place, value[key], before[key], next), inner, evaluation, false);
  }
}

/** Evaluates `x-kubernetes-validations` of an object and everything below it. `old` is undefined on create. */
export function validateRules(
  value: unknown,
  old: unknown,
  schema: Schema,
  path: string,
  errors: FieldErrors,
  root = true,
): void {
  const unchanged = old !== undefined && deepEqual(value, old);
  walk({ value, old, path, unchanged }, schema, new Evaluation(errors), root);
}

const ruled = new WeakMap<Schema, boolean>();

/** Whether the schema or any of its children has validation rules. */
export function hasRules(schema: Schema): boolean {
  const known = ruled.get(schema);
  if (known !== undefined) return known;
  const parts = [...Object.values(schema.properties ?? {}), schema.items, valueSchema(schema)];
  const found =
    (schema['x-kubernetes-validations'] ?? []).length > 0 ||
    parts.some((part) => part !== undefined && part !== null && hasRules(part));
  ruled.set(schema, found);
  return found;
}
