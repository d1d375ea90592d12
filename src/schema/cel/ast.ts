import type { CelType } from './types.ts';

interface Common {
  /** The source position for error messages, as an offset in code points. */
  readonly at: number;
  /** The node's type, which the type checker fills in. */
  type?: CelType;
}

interface Literal extends Common {
  readonly kind: 'literal';
  readonly value: unknown;
}
interface Ident extends Common {
  readonly kind: 'ident';
  readonly name: string;
}
interface Select extends Common {
  readonly kind: 'select';
  readonly operand: Node;
  readonly field: string;
  /** True for a presence test, `has(a.b)`. */
  readonly test: boolean;
  /**
   * If the whole expression is a qualified variable name, such as `Object.spec`, the type checker stores that name
   * here.
   */
  qualified?: string;
}
export interface Call extends Common {
  readonly kind: 'call';
  readonly name: string;
  readonly target: Node | null;
  readonly args: readonly Node[];
  /** The overloads that match the argument types. The type checker fills in this field. */
  overloads?: readonly Overload[];
  /**
   * The type checker sets this field to true if the apparent receiver is part of the function's name, as `strings` is
   * in `strings.quote(x)`.
   */
  global?: boolean;
}
interface ListNode extends Common {
  readonly kind: 'list';
  readonly items: readonly Node[];
  readonly optional: readonly boolean[];
}
export interface Entry {
  readonly at: number;
  readonly key: Node;
  readonly value: Node;
  readonly optional: boolean;
}
interface MapNode extends Common {
  readonly kind: 'map';
  readonly entries: readonly Entry[];
}
/** A struct literal, such as `Object{spec: …}`. The keys of its entries are literal nodes. */
interface StructNode extends Common {
  readonly kind: 'struct';
  readonly name: string;
  readonly entries: readonly Entry[];
}
/** The expansion of a macro: a loop over `range` that updates `accumulator`. */
export interface Comprehension extends Common {
  readonly kind: 'comprehension';
  readonly range: Node;
  readonly variable: string;
  readonly second: string | null;
  readonly accumulator: string;
  readonly start: Node;
  readonly condition: Node;
  readonly step: Node;
  readonly result: Node;
}

export type Node = Literal | Ident | Select | Call | ListNode | MapNode | StructNode | Comprehension;

/** One overload of a function. */
export interface Overload {
  readonly id: string;
  readonly member: boolean;
  readonly args: readonly CelType[];
  readonly result: CelType;
  readonly run: (...args: never[]) => unknown;
}

export const ACCUMULATOR = '@result';

export const call = (at: number, name: string, args: readonly Node[], target: Node | null = null): Call => ({
  kind: 'call',
  at,
  name,
  args,
  target,
});
export const literal = (at: number, value: unknown): Literal => ({ kind: 'literal', at, value });
export const ident = (at: number, name: string): Ident => ({ kind: 'ident', at, name });
export const list = (at: number, items: readonly Node[]): ListNode => ({
  kind: 'list',
  at,
  items,
  optional: items.map(() => false),
});

/** `a.b.c` as one name; null when the expression is not a chain of names. */
export function qualifiedName(node: Node): string | null {
  if (node.kind === 'ident') return node.name;
  if (node.kind !== 'select' || node.test) return null;
  const before = qualifiedName(node.operand);
  return before === null ? null : `${before}.${node.field}`;
}
