import { type Call, type Comprehension, type Node, type Overload, qualifiedName } from './ast.ts';
import type { Declaration } from './declaration.ts';
import { type CelType, isOptional } from './types.ts';
import { Uint } from './values.ts';

/** The minimum and maximum number of characters, bytes, items or keys in a value. */
interface Size {
  readonly min: number;
  readonly max: number;
}

/** The estimated cost and size of an expression. `entry` holds the sizes of the keys and values of a list or map. */
interface Known {
  readonly cost: number;
  readonly size?: Size;
  /** The size of a loop variable, derived from the items of its range. Used only if no other size is known. */
  readonly item?: Size;
  readonly entry?: { readonly list: boolean; readonly key: Size; readonly value: Size };
  /**
   * The value's declaration in the schema, with its type and size bounds. Only variables and paths into them, such as
   * `self.spec`, have one. Null for a path that the schema does not declare. Undefined for other values, such as
   * literals.
   */
  readonly place?: Declaration | null;
}

/** Cost estimates are capped at this value, as they are in upstream. */
const MOST = 2 ** 64;
const UNKNOWN: Size = { min: 0, max: MOST };
const ONE: Size = { min: 1, max: 1 };

/** TEXT is the cost per character of a scanned string. REGEX is the cost per character of a regular expression. */
const TEXT = 0.1;
const REGEX = 0.25;
const NEW_LIST = 10;
const NEW_MAP = 30;
const NEW_OBJECT = 40;
/**
 * The regular expression length that the cost estimate assumes for a named format's `validate`. It is the length of the
 * longest expression that any format uses.
 */
const FORMAT_REGEX = 128;

const capped = (value: number): number => Math.min(value, MOST);
const add = (...values: readonly number[]): number => capped(values.reduce((sum, value) => sum + value, 0));
const times = (value: number, factor: number): number =>
  value === 0 || factor === 0 ? 0 : capped(Math.ceil(value * factor));
const union = (a: Size, b: Size): Size => ({ min: Math.min(a.min, b.min), max: Math.max(a.max, b.max) });
const plus = (a: Size, b: Size): Size => ({ min: add(a.min, b.min), max: add(a.max, b.max) });
const by = (a: Size, b: Size): Size => ({ min: times(a.min, b.min), max: times(a.max, b.max) });

interface Part {
  readonly node: Node;
  readonly known: Known;
}

type Estimate = { readonly cost: number; readonly size?: Size };

const SCALARS = new Set(['bool', 'double', 'duration', 'int', 'timestamp', 'uint']);
const isScalar = (type: CelType): boolean => SCALARS.has(type.kind) || (isOptional(type) && isScalar(type.of[0]!));

function literalSize(value: unknown): Size {
  const size = typeof value === 'string' ? [...value].length : value instanceof Uint8Array ? value.length : 1;
  return { min: size, max: size };
}

/** The size of a value, or undefined if it is unknown. */
function sizeOf({ node, known }: Part): Size | undefined {
  if (known.size !== undefined) return known.size;
  if (node.kind === 'literal') return literalSize(node.value);
  if (node.kind === 'list') return { min: node.items.length, max: node.items.length };
  if (node.kind === 'map') return { min: node.entries.length, max: node.entries.length };
  if (known.place !== undefined && known.place !== null) return { min: 0, max: known.place.max };
  return isScalar(node.type!) ? ONE : known.item;
}

const sized = (part: Part): Size => sizeOf(part) ?? UNKNOWN;

const scan = (part: Part, factor = TEXT): Estimate => ({ cost: times(sized(part).max, factor) });
const scanned = (part: Part, factor = TEXT): Estimate => ({ ...scan(part, factor), size: sized(part) });

/** Size of the items of a list, from its schema. */
function itemSize({ known }: Part): Size {
  const element = known.place?.element;
  return element === undefined ? UNKNOWN : { min: 0, max: element.max };
}

function searched(text: Size, pattern: Size): number {
  return times(times(add(text.max, 1), TEXT), times(pattern.max, REGEX));
}

/** The cost of a function that visits every item or character. */
function traversal(parts: readonly Part[]): Estimate {
  const [target] = parts as readonly [Part];
  const type = target.node.type!;
  if (type.of.length === 0) return scan(target);
  const text = type.of[0]!.kind === 'string' || type.of[0]!.kind === 'bytes';
  return { cost: times(sized(target).max, text ? add(1, times(itemSize(target).max, TEXT)) : 1) };
}

/**
 * Estimates how many replacements CEL's `replace` makes, and how many characters it keeps. `text` and `from` are the
 * lengths of the input and the search string. Called once for the longest possible result and once for the shortest.
 */
function replaced(
  text: number,
  from: number,
  empty: boolean,
  changes: boolean,
): readonly [count: number, kept: number] {
  if (empty) return [add(text, text < MOST ? 1 : 0), text];
  return changes ? [Math.ceil(text / from), 0] : [0, text];
}

function replacement(parts: readonly Part[]): Estimate {
  const [text, from, to] = parts.map(sized) as [Size, Size, Size];
  const [most, mostKept] = replaced(text.max, from.min, from.min === 0, to.max > from.min);
  const [least, leastKept] = replaced(text.min, from.max, from.max === 0, from.max > to.min);
  const size = { min: add(times(least, to.min), leastKept), max: add(times(most, to.max), mostKept) };
  return { cost: times(text.max, 2 * TEXT), size };
}

function joined(parts: readonly Part[]): Estimate {
  const [target, separator] = parts as readonly [Part, Part | undefined];
  const count = sized(target);
  let size = by(count, itemSize(target));
  if (separator !== undefined) {
    size = plus(size, by(sized(separator), { min: Math.max(0, count.min - 1), max: Math.max(0, count.max - 1) }));
  }
  return { cost: times(size.max, TEXT), size };
}

function splitted([target, , limit]: readonly Part[]): Estimate {
  const most = limit?.node.kind === 'literal' ? Number(limit.node.value) : sized(target!).max;
  return { cost: scan(target!, 2 * TEXT).cost, size: { min: 0, max: most < 0 ? MOST : most } };
}

/** The cost of a function that builds a list. */
const listCost = (size: Size, factor = 1): Estimate => ({ cost: add(times(size.max, factor), 1, NEW_LIST), size });

function numberAt(part: Part | undefined, other: number): number {
  return part?.node.kind === 'literal' ? Math.max(0, Number(part.node.value)) : other;
}

const compared: (parts: readonly Part[]) => Estimate = ([a, b]) => ({
  cost: times(Math.min(sized(a!).max, sized(b!).max), TEXT),
});

const nominal = (): Estimate => ({ cost: 1 });
/** Estimates the cost of comparing every item of list `a` with every item of list `b`. */
const pairs = (a: Part, b: Part, factor: number): Estimate => ({
  cost: add(times(by(sized(a), sized(b)).max, factor), 1),
});
const squared = (part: Part, factor: number): Estimate => listCost(by(sized(part), sized(part)), factor);
/** The cost of comparing two IP addresses of up to 16 bytes each. */
const ADDRESSES = 4;

/**
 * The costs of the functions that can cost more than 1, matching upstream's `CostEstimator` (apiserver, pkg/cel/library) and cel-go's
 * `checker.Cost`. These numbers determine which CRDs are accepted.
 */
const COSTS: Readonly<Record<string, (parts: readonly Part[], overload: Overload) => Estimate>> = {
  isSorted: traversal,
  sum: traversal,
  max: traversal,
  min: traversal,
  indexOf: traversal,
  lastIndexOf: traversal,
  url: ([text]) => scanned(text!),
  lowerAscii: ([text]) => scanned(text!),
  upperAscii: ([text]) => scanned(text!),
  substring: ([text]) => scanned(text!),
  trim: ([text]) => scanned(text!),
  replace: replacement,
  split: splitted,
  join: joined,
  find: ([text, pattern]) => ({
    cost: searched(sized(text!), sized(pattern!)),
    size: { min: 0, max: sized(text!).max },
  }),
  findAll: ([text, pattern]) => ({
    cost: searched(sized(text!), sized(pattern!)),
    size: { min: 0, max: sized(text!).max },
  }),
  matches: ([text, pattern]) => ({ cost: searched(sized(text!), sized(pattern!)) }),
  contains: ([text, part]) => ({ cost: times(scan(text!).cost, scan(part!).cost) }),
  startsWith: ([, part]) => scan(part!),
  endsWith: ([, part]) => scan(part!),
  format: ([text]) => scan(text!),
  'strings.quote': ([text]) => {
    const size = sized(text!);
    return { cost: times(size.max, TEXT), size: { min: size.min + 2, max: add(size.max * 2, 2) } };
  },
  bytes: ([text], { args }) => {
    if (args[0]!.kind !== 'string') return nominal();
    const size = sized(text!);
    return { cost: times(size.max, TEXT), size: { min: size.min, max: capped(size.max * 4) } };
  },
  string: ([value], { args }) => {
    if (args[0]!.kind !== 'bytes') return nominal();
    const size = sized(value!);
    return { cost: times(size.max, TEXT), size: { min: Math.floor(size.min / 4), max: size.max } };
  },
  cidr: ([text]) => scan(text!),
  isIP: ([text]) => scan(text!),
  isCIDR: ([text]) => scan(text!),
  ip: ([text], { member }) => (member ? nominal() : scan(text!)),
  'ip.isCanonical': ([text]) => scan(text!, 2 * TEXT),
  containsIP: ([, other], { args }) => ({
    cost: add(ADDRESSES, args[1]!.kind === 'string' ? scan(other!).cost : 0),
  }),
  containsCIDR: ([, other], { args }) => ({
    cost: add(ADDRESSES + 3, args[1]!.kind === 'string' ? scan(other!).cost : 0),
  }),
  quantity: ([text]) => scan(text!),
  isQuantity: ([text]) => scan(text!),
  semver: ([text]) => scan(text!),
  isSemver: ([text]) => scan(text!),
  validate: ([, text]) => ({ cost: times(scan(text!).cost, FORMAT_REGEX * REGEX) }),
  check: () => ({ cost: 350_000 }),
  fieldSelector: ([, text]) => selector(text!),
  labelSelector: ([, text]) => selector(text!),
  slice: ([, from, to]) => {
    const size = numberAt(to, MOST) - numberAt(from, 0);
    return listCost({ min: size, max: size });
  },
  flatten: ([items, depth]) => listCost(sized(items!), depth === undefined ? 1 : numberAt(depth, MOST)),
  reverse: ([items]) => listCost(sized(items!)),
  distinct: ([items]) => squared(items!, 2),
  sort: ([items], { args }) => squared(items!, sortFactor(args[0]!)),
  '@sortByAssociatedKeys': ([, keys], { args }) => squared(keys!, sortFactor(args[1]!)),
  'sets.contains': ([a, b]) => pairs(a!, b!, 1),
  'sets.intersects': ([a, b]) => pairs(a!, b!, 1),
  'sets.equivalent': ([a, b]) => pairs(a!, b!, 2),
  'lists.range': ([count]) => {
    const size = numberAt(count, MOST);
    return listCost({ min: size, max: size });
  },
  '@in': ([, container], { args }) => ({ cost: args[1]!.kind === 'list' ? sized(container!).max : 1 }),
  '_==_': ([a, b]) => (special(a!.node.type!) ? nominal() : compared([a!, b!])),
  '_!=_': compared,
  '_<_': ordered,
  '_<=_': ordered,
  '_>_': ordered,
  '_>=_': ordered,
  '_+_': ([a, b], { result }) => {
    if (!['string', 'bytes', 'list'].includes(result.kind)) return nominal();
    const size = plus(sized(a!), sized(b!));
    return { cost: result.kind === 'list' ? 1 : times(size.max, TEXT), size };
  },
};

function ordered(parts: readonly Part[], { args }: Overload): Estimate {
  return args[0]!.kind === 'string' || args[0]!.kind === 'bytes' ? compared(parts) : nominal();
}

const sortFactor = (list: CelType): number => (['string', 'bytes'].includes(list.of[0]!.kind) ? 2 + TEXT : 2);

function selector(text: Part): Estimate {
  const size = sized(text).max;
  return { cost: add(NEW_LIST, times(size, TEXT), times(times(size, 0.5), NEW_LIST + NEW_OBJECT)) };
}

/** Kubernetes library types whose values are compared in constant time. */
const special = (type: CelType): boolean => /^(net\.|kubernetes\.(?!URL|NamedFormat))/.test(type.name);

/**
 * Returns the estimate for a local variable that is assigned `part`. The size is stored in `item` rather than `size`,
 * so that `sizeOf` uses it only as a last resort.
 */
function carriedBy(part: Part): Known {
  const { size: _size, ...known } = part.known;
  return { ...known, ...itemIf(sizeOf(part)) };
}

class Estimator {
  readonly #root: Declaration;
  readonly #locals: { readonly name: string; readonly known: Known }[] = [];

  constructor(root: Declaration) {
    this.#root = root;
  }

  known(node: Node): Known {
    switch (node.kind) {
      case 'literal':
        return { cost: 0 };
      case 'ident':
        return this.#ident(node.name);
      case 'select':
        return this.#select(node);
      case 'call':
        return this.#call(node);
      case 'list':
        return this.#list(node.items);
      case 'map': {
        const keys = this.#list(node.entries.map(({ key }) => key));
        const values = this.#list(node.entries.map(({ value }) => value));
        const entry = { list: false, key: keys.entry!.value, value: values.entry!.value };
        return { cost: add(keys.cost, values.cost, NEW_MAP - 2 * NEW_LIST), entry };
      }
      case 'struct':
        return { cost: add(NEW_OBJECT, ...node.entries.map(({ value }) => this.known(value).cost)) };
      case 'comprehension':
        return this.#comprehension(node);
    }
  }

  #part(node: Node): Part {
    return { node, known: this.known(node) };
  }

  #ident(name: string): Known {
    const local = this.#locals.findLast((one) => one.name === name);
    return local === undefined ? { cost: 1, place: this.#root } : { ...local.known, cost: 1 };
  }

  #select({ operand, field, test, qualified }: Node & { kind: 'select' }): Known {
    if (qualified !== undefined) return { cost: 1 };
    const { cost, place } = this.known(operand);
    if (test) return { cost };
    const kind = operand.type!.kind;
    const own = kind === 'map' || kind === 'object' || kind === 'parameter' ? 1 : 0;
    return { cost: add(cost, own), place: this.#below(place, place?.fields?.get(field)) };
  }

  #list(items: readonly Node[]): Known {
    const parts = items.map((item) => this.#part(item));
    const value = parts.length === 0 ? { min: 0, max: 0 } : parts.map(sized).reduce(union);
    return { cost: add(NEW_LIST, ...parts.map(({ known }) => known.cost)), entry: { list: true, key: ONE, value } };
  }

  #call(node: Call): Known {
    const { args, target } = node;
    const name = node.global === true ? `${qualifiedName(target!)}.${node.name}` : node.name;
    const parts = (target === null || node.global === true ? args : [target, ...args]).map((arg) => this.#part(arg));
    const spent = add(...parts.map(({ known }) => known.cost));
    const [first, second, third] = parts as [Part, Part, Part];
    if (name === 'dyn') return { ...first.known, cost: add(spent, 1), ...sizeIf(sizeOf(first)) };
    if (name === '_&&_' || name === '_||_') return { cost: spent };
    if (name === '_?_:_') {
      const cost = add(first.known.cost, Math.max(second.known.cost, third.known.cost));
      return { cost, size: union(sized(second), sized(third)), ...entryIf(second.known, third.known) };
    }
    const estimates = (node.overloads ?? []).map((form) => this.#form(name, form, parts));
    const sizes = estimates.flatMap(({ size }) => (size === undefined ? [] : [size]));
    const cost = add(spent, name === '_?._' ? 1 : Math.max(0, ...estimates.map((one) => one.cost)));
    return { cost, ...this.#inside(name, parts), ...sizeIf(sizes.length === 0 ? undefined : sizes.reduce(union)) };
  }

  #form(name: string, form: Overload, parts: readonly Part[]): Estimate {
    return Object.hasOwn(COSTS, name) ? COSTS[name]!(parts, form) : nominal();
  }

  /**
   * For an index operation, returns the declaration and size of the selected element. For a concatenation, returns the
   * sizes of the result's elements.
   */
  #inside(name: string, [container, other]: readonly Part[]): Omit<Known, 'cost'> {
    if (name === '_+_') return entryIf(container!.known, other!.known);
    if (name !== '_[_]') return {};
    const { entry, place } = container!.known;
    return { place: this.#below(place, place?.element), ...sizeIf(entry?.value) };
  }

  /**
   * Returns the `place` of a field or element: its declaration `to`, or null if the schema has none. `from` is the
   * parent's `place`.
   *
   * If the parent does not come from a variable, as with a list literal, `from` is undefined. The result is then the
   * root declaration. That does not describe the child, but it makes the estimates match upstream's.
   */
  #below(from: Declaration | null | undefined, to: Declaration | undefined): Declaration | null {
    return from === undefined ? this.#root : (to ?? null);
  }

  #comprehension(node: Comprehension): Known {
    const range = this.#part(node.range);
    const start = this.#part(node.start);
    const held = this.#locals.length;
    if (node.variable === '#unused') {
      this.#locals.push({ name: node.accumulator, known: carriedBy(start) });
      const result = this.#part(node.result);
      this.#locals.length = held;
      const cost = add(range.known.cost, start.known.cost, result.known.cost);
      return { ...result.known, cost, ...sizeIf(sizeOf(result)) };
    }
    // The accumulator does not inherit the schema declaration (`place`) of its initial value. A declaration describes a
    // part of the input, such as `self.spec`, whereas the loop computes the accumulator.
    const { place: _place, ...carried } = carriedBy(start);
    this.#locals.push({ name: node.accumulator, known: carried });
    this.#locals.push(...this.#variables(node, range));
    const turn = add(this.known(node.condition).cost, this.known(node.step).cost);
    const step = this.known(node.step);
    this.#locals.length = held + 1;
    const result = this.known(node.result).cost;
    this.#locals.length = held;
    const count = sized(range);
    const cost = add(range.known.cost, start.known.cost, result, times(count.max, turn));
    if (node.start.kind === 'literal') return { cost, size: literalSize(node.start.value) };
    return { cost, size: count, ...(step.entry === undefined ? {} : { entry: step.entry }) };
  }

  #variables(node: Comprehension, range: Part): { readonly name: string; readonly known: Known }[] {
    const { entry, place } = range.known;
    const list = entry?.list ?? node.range.type!.kind === 'list';
    const key = { cost: 1, place: this.#below(place, list ? undefined : place?.key), ...itemIf(entry?.key) };
    const value = { cost: 1, place: this.#below(place, place?.element), ...itemIf(entry?.value) };
    if (node.second === null) return [{ name: node.variable, known: list ? value : key }];
    return [
      { name: node.variable, known: key },
      { name: node.second, known: value },
    ];
  }
}

const itemIf = (item: Size | undefined): { readonly item?: Size } => (item === undefined ? {} : { item });
const sizeIf = (size: Size | undefined): { readonly size?: Size } => (size === undefined ? {} : { size });

function entryIf({ entry: a }: Known, { entry: b }: Known): Pick<Known, 'entry'> {
  if (a === undefined || b === undefined) return {};
  return { entry: { list: a.list, key: union(a.key, b.key), value: union(a.value, b.value) } };
}

/**
 * Estimates the maximum cost of evaluating a type-checked expression on a value that `root` describes. The result is in
 * upstream's cost units.
 */
export function estimateCost(node: Node, root: Declaration): number {
  return new Estimator(root).known(node).cost;
}

const lengthOf = (value: unknown): number =>
  typeof value === 'string' || Array.isArray(value) || value instanceof Uint8Array ? value.length : 1;

/** Returns a function that computes a call's actual cost from its arguments, or null if the cost is always 1. */
export function runningCost(name: string): ((values: readonly unknown[]) => number) | null {
  if (!Object.hasOwn(COSTS, name)) return null;
  if (name === 'check') return () => 350_000;
  if (name === 'matches' || name === 'find' || name === 'findAll') {
    return ([text, pattern]) => Math.ceil((1 + lengthOf(text)) * TEXT) * Math.ceil(lengthOf(pattern) * REGEX);
  }
  if (name === 'contains') return ([a, b]) => Math.ceil(lengthOf(a) * TEXT) * Math.ceil(lengthOf(b) * TEXT);
  if (name === '@in') return ([, container]) => lengthOf(container);
  if (name === '_==_' || name === '_!=_') return ([a, b]) => Math.ceil(Math.min(lengthOf(a), lengthOf(b)) * TEXT);
  if (name === 'distinct' || name === 'sort') return ([items]) => 2 * lengthOf(items) ** 2 + NEW_LIST;
  return (values) => {
    const [first] = values;
    if (typeof first === 'bigint' || first instanceof Uint) return 1;
    return Math.ceil(lengthOf(first) * (Array.isArray(first) ? 1 : TEXT)) + 1;
  };
}
