import { MAX_REQUEST } from '../../schema/cel/declaration.ts';
import type { Compiled } from '../../schema/cel/index.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import { type CompiledRule, compiledRules } from '../../schema/structural/compiled-rules.ts';
import { followPath } from '../../schema/structural/field-path.ts';
import { hasRules } from '../../schema/structural/rules.ts';
import { type Rule, type Schema, valueSchema } from '../../schema/structural/schema.ts';
import type { Json } from '../shared/json.ts';

const REASONS = ['FieldValueRequired', 'FieldValueForbidden', 'FieldValueInvalid', 'FieldValueDuplicate'];

/** The estimated cost limits for one rule and for all rules of a schema (KEP-2876). */
const RULE_LIMIT = 10_000_000;
const SCHEMA_LIMIT = 100_000_000;

function validateMessage({ rule: text = '', message = '' }: Json, field: string, errors: FieldErrors): void {
  if (text.trim() === '') errors.required(`${field}.rule`, 'rule is not specified');
  else if (message !== '' && message.trim() === '') {
    errors.invalid(`${field}.message`, message, 'must be non-empty if specified');
  } else if (/[\r\n]/.test(message.trim())) {
    errors.invalid(`${field}.message`, message, 'must not contain line breaks');
  } else if (/[\r\n]/.test(text.trim()) && message === '') {
    errors.required(`${field}.message`, 'message must be specified if rule contains line breaks');
  }
}

function validateTexts(rule: Json, schema: Schema, field: string, errors: FieldErrors): void {
  const { messageExpression = '', reason, fieldPath = '' } = rule;
  validateMessage(rule, field, errors);
  if (messageExpression !== '' && messageExpression.trim() === '') {
    errors.required(`${field}.messageExpression`, 'messageExpression must be non-empty if specified');
  }
  if (reason !== undefined && !REASONS.includes(reason)) errors.notSupported(`${field}.reason`, reason, REASONS);
  if (fieldPath === '') return;
  const at = `${field}.fieldPath`;
  if (fieldPath.trim() === '') errors.invalid(at, fieldPath, 'must be non-empty if specified');
  if (/[\r\n]/.test(fieldPath)) errors.invalid(at, fieldPath, 'must not contain line breaks');
  if (typeof followPath(fieldPath, schema) === 'string') errors.invalid(at, fieldPath, 'must be a valid path');
}

/** Validates the fields of one schema node's CEL rules. The expressions are compiled later, in `validateRules`. */
export function validateRuleTexts(schema: Json, field: string, errors: FieldErrors): void {
  for (const [i, rule] of (schema['x-kubernetes-validations'] ?? []).entries()) {
    validateTexts(rule, schema, `${field}.x-kubernetes-validations[${i}]`, errors);
  }
}

/** Returns a rule in the form shown in error messages, which use the field names of upstream's internal type. */
function shownRule(rule: Rule): object {
  return {
    Rule: rule.rule,
    Message: rule.message ?? '',
    MessageExpression: rule.messageExpression ?? '',
    Reason: rule.reason ?? null,
    FieldPath: rule.fieldPath ?? '',
    OptionalOldSelf: rule.optionalOldSelf ?? null,
  };
}

function tooExpensive(what: string, cost: number, limit: number): string {
  const factor = cost / limit;
  const shown = factor > 100 ? 'more than 100x' : `${factor.toFixed(factor < 1.5 ? 6 : 1)}x`;
  const hint =
    'try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared';
  return `${what} exceeds budget by factor of ${shown} (${hint})`;
}

/**
 * The position of a node in a CRD schema.
 * - `count`: how many times the node's value can occur in one object, or null if there is no bound.
 * - `unrelated`: the path of the outermost enclosing list that has no map keys, or null if there is none. An update
 *   cannot pair the items of such a list with their old values, so rules inside the list cannot use `oldSelf`.
 */
interface Place {
  readonly field: string;
  readonly count: number | null;
  readonly unrelated: string | null;
}

/**
 * Returns the maximum number of items in a list, or of entries in a map, that the schema allows. Returns null if the
 * schema sets no limit, and 1 if it describes neither a list nor a map.
 */
function spread(schema: Schema): number | null {
  if (schema.type === 'array') return schema.maxItems ?? null;
  return valueSchema(schema) === null ? 1 : (schema.maxProperties ?? null);
}

/** Compiles all rules of a schema and sums their estimated costs. */
class RuleCheck {
  readonly #errors: FieldErrors;
  readonly #broken: readonly string[];
  readonly #costs: { readonly field: string; readonly cost: number }[] = [];

  constructor(errors: FieldErrors) {
    this.#errors = errors;
    this.#broken = errors.list.map(({ field }) => field);
  }

  node(schema: Schema, place: Place, root: boolean): void {
    if (!hasRules(schema)) return;
    const { field, unrelated } = place;
    const factor = spread(schema);
    const count = place.count === null || factor === null ? null : place.count * factor;
    const inside = (part: string, where: string | null): Place => ({
      field: `${field}.${part}`,
      count,
      unrelated: where,
    });
    const values = valueSchema(schema);
    if (values !== null) this.node(values, inside('additionalProperties', unrelated), false);
    for (const [name, property] of Object.entries(schema.properties ?? {})) {
      this.node(property, inside(`properties[${name}]`, unrelated), false);
    }
    const keyed = schema['x-kubernetes-list-type'] === 'map';
    if (schema.items !== undefined)
      this.node(schema.items, inside('items', keyed ? unrelated : (unrelated ?? field)), false);
    // Skip the CEL rules if this schema node has errors, because rules cannot be type-checked against an invalid
    // schema.
    if ((schema['x-kubernetes-validations'] ?? []).length > 0 && !this.#broken.some((one) => one.startsWith(field))) {
      this.#rules(schema, place, root);
    }
  }

  #rules(schema: Schema, place: Place, root: boolean): void {
    const at = `${place.field}.x-kubernetes-validations`;
    const set = compiledRules(schema, root);
    if (set === null) {
      const why = 'unable to convert structural schema to CEL declarations';
      const what = 'internal error: failed to construct type information for x-kubernetes-validations rules';
      this.#errors.add('internal', at, undefined, `${what}: ${why}`);
      return;
    }
    const { declaration, rules } = set;
    const count = place.count ?? Math.floor(MAX_REQUEST / (declaration.min + 1));
    for (const [i, one] of rules.entries()) {
      const field = `${at}[${i}]`;
      const cost = ({ cost: estimate }: Compiled): number => estimate(declaration);
      const spent = typeof one.test === 'string' ? 0 : cost(one.test) * count;
      this.#spend(`${field}.rule`, 'estimated rule cost', spent);
      if (typeof one.test === 'string') this.#errors.invalid(`${field}.rule`, shownRule(one.rule), one.test);
      if (typeof one.message === 'string') {
        this.#errors.invalid(`${field}.messageExpression`, shownRule(one.rule), one.message);
      } else if (one.message !== null) {
        this.#spend(`${field}.messageExpression`, 'estimated messageExpression cost', cost(one.message));
      }
      this.#transition(one, field, place.unrelated);
    }
  }

  #spend(field: string, what: string, cost: number): void {
    if (cost > RULE_LIMIT) this.#errors.forbidden(field, tooExpensive(what, cost, RULE_LIMIT));
    this.#costs.push({ field, cost });
  }

  #transition({ rule, transition }: CompiledRule, field: string, unrelated: string | null): void {
    if (transition && unrelated !== null) {
      const why = `oldSelf cannot be used on the uncorrelatable portion of the schema within ${unrelated}`;
      this.#errors.invalid(`${field}.rule`, rule.rule, why);
    } else if (!transition && rule.optionalOldSelf !== undefined) {
      const why = 'may not be set if oldSelf is not used in rule';
      this.#errors.invalid(`${field}.optionalOldSelf`, rule.optionalOldSelf, why);
    }
  }

  total(field: string): void {
    const total = this.#costs.reduce((sum, { cost }) => sum + cost, 0);
    if (total <= SCHEMA_LIMIT) return;
    const most = this.#costs
      .filter(({ cost }) => cost >= SCHEMA_LIMIT / 100)
      .sort((a, b) => b.cost - a.cost)
      .slice(0, 4);
    for (const { field: one } of most) {
      this.#errors.forbidden(
        one,
        'contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 schema',
      );
    }
    const what = 'x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema';
    this.#errors.forbidden(field, tooExpensive(what, total, SCHEMA_LIMIT));
  }
}

/**
 * Compiles the CEL rules of a schema and checks their estimated cost. Call it after the rest of the schema has been
 * validated, because it reads `errors` to skip the rules of invalid schema nodes.
 */
export function validateRules(schema: Json, field: string, errors: FieldErrors): void {
  const check = new RuleCheck(errors);
  check.node(schema as Schema, { field, count: 1, unrelated: null }, true);
  check.total(field);
}
