import { type Call, type Comprehension, type Entry, type Node, type Overload, qualifiedName } from './ast.ts';
import type { Issue } from './errors.ts';
import { escapeName } from './escape.ts';
import { functions } from './functions/index.ts';
import {
  Bindings,
  BOOL,
  type CelType,
  DYN,
  ERROR,
  INT,
  isDyn,
  isOptional,
  listOf,
  mapOf,
  NULL,
  optionalOf,
  STRING,
  sameType,
  showType,
  typeOf,
  wider,
} from './types.ts';

/** The declarations that an expression can refer to. */
export interface Environment {
  readonly variables: ReadonlyMap<string, CelType>;
  /** Resolves the types that `Name{…}` can construct. */
  readonly structs?: (name: string) => CelType | null;
  /** Additional functions available only in this environment. */
  readonly functions?: ReadonlyMap<string, readonly Overload[]>;
}

/** Type names, which are also values in CEL. */
export const TYPE_NAMES: ReadonlySet<string> = new Set([
  'bool',
  'bytes',
  'double',
  'duration',
  'int',
  'list',
  'map',
  'null_type',
  'string',
  'timestamp',
  'type',
  'uint',
  'google.protobuf.Duration',
  'google.protobuf.Timestamp',
  'optional_type',
  'net.IP',
  'net.CIDR',
]);

const LITERALS: Readonly<Record<string, CelType>> = {
  bigint: INT,
  string: STRING,
  boolean: BOOL,
  number: { kind: 'double', name: 'double', of: [] },
};

function literalType(value: unknown): CelType {
  if (value === null) return NULL;
  const plain = LITERALS[typeof value];
  if (plain !== undefined) return plain;
  const kind = value instanceof Uint8Array ? 'bytes' : 'uint';
  return { kind, name: kind, of: [] };
}

class Checker {
  readonly #environment: Environment;
  readonly #issues: Issue[];
  readonly #bindings = new Bindings();
  readonly #seen: Node[] = [];
  readonly #scopes: Map<string, CelType>[] = [];

  constructor(environment: Environment, issues: Issue[]) {
    this.#environment = environment;
    this.#issues = issues;
  }

  /** Returns the type of an expression and records it on the node. */
  check(node: Node): CelType {
    const type = this.#typeOf(node);
    node.type = type;
    this.#seen.push(node);
    return type;
  }

  /** Replaces the type parameters in the tree with their final bindings. */
  finish(): void {
    for (const node of this.#seen) node.type = this.#bindings.resolve(node.type!, false);
  }

  #problem(at: number, message: string): CelType {
    this.#issues.push({ at, message });
    return ERROR;
  }

  #variable(name: string): CelType | null {
    for (let i = this.#scopes.length - 1; i >= 0; i--) {
      const found = this.#scopes[i]!.get(name);
      if (found !== undefined) return found;
    }
    const found = this.#environment.variables.get(name);
    if (found !== undefined) return found;
    return TYPE_NAMES.has(name) ? typeOf(DYN) : null;
  }

  #typeOf(node: Node): CelType {
    switch (node.kind) {
      case 'literal':
        return literalType(node.value);
      case 'ident':
        return this.#variable(node.name) ?? this.#undeclared(node.at, node.name);
      case 'select': {
        const name = qualifiedName(node);
        const known = name === null ? null : this.#variable(name);
        if (known !== null) {
          node.qualified = name!;
          return known;
        }
        const type = this.#field(node.at, node.operand, node.field, false);
        return node.test ? BOOL : type;
      }
      case 'call':
        return this.#call(node);
      case 'list':
        return listOf(this.#join(node.items, node.optional));
      case 'map':
        return this.#map(node.entries);
      case 'struct':
        return this.#struct(node.at, node.name, node.entries);
      case 'comprehension':
        return this.#comprehension(node);
    }
  }

  #undeclared(at: number, name: string): CelType {
    return this.#problem(at, `undeclared reference to '${name}' (in container '')`);
  }

  #field(at: number, operand: Node, field: string, optional: boolean): CelType {
    const whole = this.#bindings.resolve(this.check(operand));
    const type = isOptional(whole) ? whole.of[0]! : whole;
    const found = this.#fieldOf(at, type, field);
    return optional || isOptional(whole) ? optionalOf(found) : found;
  }

  #fieldOf(at: number, type: CelType, field: string): CelType {
    if (type.kind === 'map') return type.of[1]!;
    if (type.kind === 'object') {
      const fields = type.fields!();
      const found = fields.get(field) ?? fields.get(escapeName(field) ?? '');
      return found ?? this.#problem(at, `undefined field '${field}'`);
    }
    if (type.kind === 'parameter') this.#bindings.accept([DYN], [type]);
    else if (!isDyn(type)) this.#problem(at, `type '${showType(type)}' does not support field selection`);
    return DYN;
  }

  #functions(name: string): readonly Overload[] | undefined {
    return this.#environment.functions?.get(name) ?? functions().get(name);
  }

  #call(node: Call): CelType {
    const { at, name, args, target } = node;
    if (name === '_?._') return this.#field(at, args[0]!, (args[1] as { value: string }).value, true);
    const types = args.map((arg) => this.check(arg));
    if (target === null) {
      const forms = this.#functions(name);
      return forms === undefined ? this.#undeclared(at, name) : this.#resolve(node, name, forms, types, false);
    }
    const prefix = qualifiedName(target);
    const qualified = prefix === null ? undefined : this.#functions(`${prefix}.${name}`);
    // A dotted call is ambiguous. `ip.isCanonical(x)` calls a global function whose name contains a dot, whereas
    // `ip.family()` calls a method on the variable `ip`. Try the global function first.
    if (qualified?.some(({ member }) => !member) === true) {
      node.global = true;
      return this.#resolve(node, `${prefix}.${name}`, qualified, types, false);
    }
    const type = this.check(target);
    const forms = this.#functions(name);
    return forms === undefined ? this.#undeclared(at, name) : this.#resolve(node, name, forms, [type, ...types], true);
  }

  #resolve(node: Call, name: string, forms: readonly Overload[], types: readonly CelType[], member: boolean): CelType {
    if (name === '_&&_' || name === '_||_') return this.#logical(node, forms, types);
    const fitting: Overload[] = [];
    let result: CelType | null = null;
    for (const form of forms) {
      if (form.member !== member) continue;
      const { args, result: resultType } = this.#renamed(form);
      if (!this.#bindings.accept(args, types)) continue;
      fitting.push(form);
      const type = this.#bindings.resolve(resultType);
      result = result === null || sameType(result, type) ? type : DYN;
    }
    node.overloads = fitting;
    if (result !== null) return result;
    const shown = types.map((type) => showType(this.#bindings.resolve(type, false)));
    const signature = member ? `${shown[0]}.(${shown.slice(1).join(', ')})` : `(${shown.join(', ')})`;
    return this.#problem(node.at, `found no matching overload for '${name}' applied to '${signature}'`);
  }

  /** Copies an overload's signature with fresh type parameters, so that two calls do not share them. */
  #renamed(form: Overload): Pick<Overload, 'args' | 'result'> {
    const names = new Map<string, CelType>();
    const rename = (type: CelType): CelType => {
      if (type.kind === 'parameter') {
        const known = names.get(type.name) ?? this.#bindings.fresh();
        names.set(type.name, known);
        return known;
      }
      return type.of.length === 0 ? type : { ...type, of: type.of.map(rename) };
    };
    return { args: form.args.map(rename), result: rename(form.result) };
  }

  #logical(node: Call, forms: readonly Overload[], types: readonly CelType[]): CelType {
    node.overloads = forms;
    let fine = true;
    for (const [i, type] of types.entries()) {
      if (this.#bindings.accept([BOOL], [type])) continue;
      this.#mismatch(node.args[i]!.at, BOOL, type);
      fine = false;
    }
    return fine ? BOOL : ERROR;
  }

  #mismatch(at: number, wanted: CelType, found: CelType): void {
    this.#problem(at, `expected type '${showType(wanted)}' but found '${showType(found)}'`);
  }

  /** The common type of the items of a list or map literal. */
  #join(items: readonly Node[], optional: readonly boolean[]): CelType {
    let joined: CelType | null = null;
    for (const [i, item] of items.entries()) {
      let type = this.check(item);
      if (optional[i] === true) type = this.#unwrap(item.at, type);
      if (joined === null) joined = type;
      else if (this.#bindings.accept([joined], [type])) joined = wider(joined, type);
      else joined = DYN;
    }
    return joined ?? this.#bindings.fresh();
  }

  #unwrap(at: number, type: CelType): CelType {
    if (isOptional(type)) return type.of[0]!;
    if (!isDyn(type)) this.#mismatch(at, optionalOf(type), type);
    return type;
  }

  #map(entries: readonly Entry[]): CelType {
    const keys = this.#join(
      entries.map(({ key }) => key),
      [],
    );
    return mapOf(
      keys,
      this.#join(
        entries.map(({ value }) => value),
        entries.map(({ optional }) => optional),
      ),
    );
  }

  #struct(at: number, name: string, entries: readonly Entry[]): CelType {
    const type = this.#environment.structs?.(name) ?? this.#undeclared(at, name);
    for (const { at: place, key, value, optional } of entries) {
      const field = (key as { value: string }).value;
      const found = optional ? this.#unwrap(value.at, this.check(value)) : this.check(value);
      if (type.kind !== 'object') continue;
      const wanted = this.#fieldOf(place, type, field);
      if (this.#bindings.accept([wanted], [found])) continue;
      const what = `expected type of field '${field}' is '${showType(wanted)}' but provided type is '${showType(found)}'`;
      this.#problem(place, what);
    }
    return type;
  }

  #comprehension(node: Comprehension): CelType {
    const range = this.#bindings.resolve(this.check(node.range));
    const start = this.check(node.start);
    this.#scopes.push(new Map([[node.accumulator, start]]));
    const [first, second] = this.#rangeTypes(node, range);
    const scope = new Map([[node.variable, first]]);
    if (node.second !== null) scope.set(node.second, second);
    this.#scopes.push(scope);
    this.#assert(node.condition, BOOL);
    this.#assert(node.step, start);
    this.#scopes.pop();
    const result = this.check(node.result);
    this.#scopes.pop();
    return this.#bindings.resolve(result);
  }

  #assert(node: Node, wanted: CelType): void {
    const type = this.check(node);
    if (!this.#bindings.accept([wanted], [type])) {
      this.#mismatch(node.at, this.#bindings.resolve(wanted), this.#bindings.resolve(type));
    }
  }

  #rangeTypes(node: Comprehension, range: CelType): readonly [CelType, CelType] {
    if (range.kind === 'list') return node.second === null ? [range.of[0]!, DYN] : [INT, range.of[0]!];
    if (range.kind === 'map') return [range.of[0]!, range.of[1]!];
    if (isDyn(range) || range.kind === 'parameter') {
      this.#bindings.accept([DYN], [range]);
      return [DYN, DYN];
    }
    const what = 'cannot be range of a comprehension (must be list, map, or dynamic)';
    const type = this.#problem(node.range.at, `expression of type '${showType(range)}' ${what}`);
    return [type, type];
  }
}

/** Type-checks an expression, annotating its tree, and returns its type. Errors are added to `issues`. */
export function check(node: Node, environment: Environment, issues: Issue[]): CelType {
  const checker = new Checker(environment, issues);
  checker.check(node);
  checker.finish();
  return node.type!;
}
