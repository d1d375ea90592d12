import { admissionEnvironment } from '../../schema/cel/admission.ts';
import { Check, type Question } from '../../schema/cel/functions/authorizer.ts';
import { CelError, type Compiled, compile } from '../../schema/cel/index.ts';
import { valueOfJson } from '../../schema/cel/json-values.ts';
import { MapValue } from '../../schema/cel/values.ts';
import type { UserInfo } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Attributes } from '../admission/plugin.ts';
import { lookup } from '../core.ts';
import type { ServedKind } from '../registry.ts';
import { requestOf } from '../webhooks/review.ts';

/** The CEL cost limits for one expression and for a whole policy, in upstream's units. */
const CALL_LIMIT = 1_000_000;
const POLICY_LIMIT = 10_000_000;
const SPENT = 'validation failed due to running out of cost budget, no further validation rules will be run';

const compiled = new Map<string, Compiled | string>();
const MAX_COMPILED = 10_000;

function ready(text: string): Compiled {
  let found = compiled.get(text);
  if (found === undefined) {
    found = compile(text, admissionEnvironment());
    if (compiled.size >= MAX_COMPILED) compiled.clear();
    compiled.set(text, found);
  }
  if (typeof found === 'string') throw new CelError(`compilation error: compilation failed: ${found}`);
  return found;
}

export interface Variable {
  readonly name: string;
  readonly expression: string;
}

/** The CEL `variables` map. Each variable is evaluated on first access. */
class Variables extends MapValue {
  readonly #expressions: ReadonlyMap<string, string>;
  readonly #known = new Map<unknown, unknown>();
  readonly #evaluate: (text: string) => unknown;

  constructor(variables: readonly Variable[], evaluate: (text: string) => unknown) {
    super();
    this.#expressions = new Map(variables.map(({ name, expression }) => [name, expression]));
    this.#evaluate = evaluate;
  }

  get size(): number {
    return this.#expressions.size;
  }

  keys(): Iterable<string> {
    return this.#expressions.keys();
  }

  get(key: unknown): unknown {
    const text = this.#expressions.get(key as string);
    if (text === undefined) return undefined;
    if (!this.#known.has(key)) this.#known.set(key, this.#evaluate(text));
    return this.#known.get(key);
  }
}

function authorizerOf({ core, user, kind, subresource, namespace, name }: Attributes): readonly [Check, Check] {
  const authorize = (verb: string, question: Question) => {
    const { account, path, ...attributes } = question;
    const as: UserInfo =
      account === undefined
        ? user
        : {
            name: `system:serviceaccount:${account[0]}:${account[1]}`,
            groups: ['system:serviceaccounts', `system:serviceaccounts:${account[0]}`, 'system:authenticated'],
          };
    const rest = { group: '', resource: '', subresource: '', namespace: '', name: '', ...attributes };
    return core.rbac.authorize({ user: as, verb, resourceRequest: path === undefined, path: path ?? '', ...rest });
  };
  const { group, plural: resource } = kind.definition;
  const own = { group, resource, subresource, namespace, name };
  return [new Check('authorizer', authorize, {}), new Check('resource', authorize, own)];
}

/**
 * Evaluates CEL expressions for one request. An instance serves either one policy or one webhook's match conditions.
 */
export class Expressions {
  readonly #values: readonly unknown[];
  #left: number;

  constructor(
    attributes: Attributes,
    kind: ServedKind,
    params: KubeObject | null = null,
    variables: readonly Variable[] = [],
    budget = POLICY_LIMIT,
  ) {
    const request = requestOf(attributes, kind, '');
    const { object, oldObject, ...rest } = request;
    const { namespace, core } = attributes;
    const around = namespace === '' ? null : lookup(core, 'namespaces', '', '', namespace);
    this.#left = budget;
    // The values must be in the order in which the CEL environment declares its variables.
    this.#values = [
      ...[object, oldObject, rest, params, around].map((one) => valueOfJson(one ?? null, null)),
      new Variables(variables, (text) => this.evaluate(text)),
      ...authorizerOf(attributes),
    ];
  }

  /** Evaluates one expression. Throws CelError if evaluation fails. */
  evaluate(text: string): unknown {
    const { program } = ready(text);
    if (this.#left < 0) throw new CelError(SPENT);
    try {
      return program.run(this.#values, CALL_LIMIT, (cost) => {
        this.#left -= cost;
      });
    } catch (error) {
      if (!(error instanceof CelError)) throw error;
      const known = /^(expression '|compilation error|validation failed)/.test(error.message);
      throw known ? error : new CelError(`expression '${text}' resulted in error: ${error.message}`);
    }
  }
}

export interface Condition {
  readonly name: string;
  readonly expression: string;
}

/**
 * Whether a request meets all match conditions. Returns false if any condition is false, even if another one fails to
 * evaluate. Otherwise, a condition that fails to evaluate causes a CelError.
 */
export function meets(conditions: readonly Condition[], expressions: Expressions): boolean {
  const failures: string[] = [];
  for (const { expression } of conditions) {
    try {
      if (expressions.evaluate(expression) === false) return false;
    } catch (error) {
      if (!(error instanceof CelError)) throw error;
      failures.push(error.message);
    }
  }
  if (failures.length === 0) return true;
  throw new CelError(failures.length === 1 ? failures[0]! : `[${failures.join(', ')}]`);
}
