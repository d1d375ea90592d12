import { ACCUMULATOR, type Call, type Comprehension, call, ident, list, literal, type Node } from './ast.ts';
import type { Issue } from './errors.ts';

/** Thrown inside a macro for an invalid argument. */
class Misuse {
  readonly issue: Issue;
  constructor(at: number, message: string) {
    this.issue = { at, message };
  }
}

type Macro = (at: number, target: Node, args: readonly Node[]) => Node;

function variable(node: Node, message = 'argument must be a simple name'): string {
  if (node.kind !== 'ident') throw new Misuse(node.at, message);
  if (node.name === '__result__') throw new Misuse(node.at, 'iteration variable overwrites accumulator variable');
  return node.name;
}

/** The names of the iteration variables: one for the item, or two for the key and value. */
function variables(args: readonly Node[], count: number): { variable: string; second: string | null } {
  if (count === 1) return { variable: variable(args[0]!), second: null };
  const [first, second] = [variable(args[0]!), variable(args[1]!)];
  if (first === second) throw new Misuse(args[1]!.at, `duplicate variable name: ${first}`);
  return { variable: first, second };
}

function loop(
  at: number,
  range: Node,
  names: { variable: string; second: string | null },
  parts: Pick<Comprehension, 'start' | 'condition' | 'step' | 'result'>,
): Comprehension {
  return { kind: 'comprehension', at, range, accumulator: ACCUMULATOR, ...names, ...parts };
}

const accumulated = (at: number): Node => ident(at, ACCUMULATOR);

const all =
  (count: number): Macro =>
  (at, target, args) =>
    loop(at, target, variables(args, count), {
      start: literal(at, true),
      condition: call(at, '@not_strictly_false', [accumulated(at)]),
      step: call(at, '_&&_', [accumulated(at), args[count]!]),
      result: accumulated(at),
    });

const exists =
  (count: number): Macro =>
  (at, target, args) =>
    loop(at, target, variables(args, count), {
      start: literal(at, false),
      condition: call(at, '@not_strictly_false', [call(at, '!_', [accumulated(at)])]),
      step: call(at, '_||_', [accumulated(at), args[count]!]),
      result: accumulated(at),
    });

const existsOne =
  (count: number): Macro =>
  (at, target, args) =>
    loop(at, target, variables(args, count), {
      start: literal(at, 0n),
      condition: literal(at, true),
      step: call(at, '_?_:_', [args[count]!, call(at, '_+_', [accumulated(at), literal(at, 1n)]), accumulated(at)]),
      result: call(at, '_==_', [accumulated(at), literal(at, 1n)]),
    });

/** A loop that adds to a list or a map, for the items that pass `filter`. */
function collect(
  at: number,
  target: Node,
  names: { variable: string; second: string | null },
  start: Node,
  add: Node,
  filter: Node | undefined,
): Node {
  const step = filter === undefined ? add : call(at, '_?_:_', [filter, add, accumulated(at)]);
  return loop(at, target, names, { start, condition: literal(at, true), step, result: accumulated(at) });
}

const append = (at: number, item: Node): Call => call(at, '_+_', [accumulated(at), list(at, [item])]);

const map: Macro = (at, target, args) => {
  const names = { variable: variable(args[0]!, 'argument is not an identifier'), second: null };
  const filter = args.length === 3 ? args[1] : undefined;
  return collect(at, target, names, list(at, []), append(at, args.at(-1)!), filter);
};

const filter: Macro = (at, target, args) => {
  const names = { variable: variable(args[0]!, 'argument is not an identifier'), second: null };
  return collect(at, target, names, list(at, []), append(at, args[0]!), args[1]);
};

const transformList: Macro = (at, target, args) =>
  collect(
    at,
    target,
    variables(args, 2),
    list(at, []),
    append(at, args.at(-1)!),
    args.length === 4 ? args[2] : undefined,
  );

const emptyMap = (at: number): Node => ({ kind: 'map', at, entries: [] });

const transformMap: Macro = (at, target, args) => {
  const add = call(at, 'cel.@mapInsert', [accumulated(at), args[0]!, args.at(-1)!]);
  return collect(at, target, variables(args, 2), emptyMap(at), add, args.length === 4 ? args[2] : undefined);
};

const transformMapEntry: Macro = (at, target, args) => {
  const add = call(at, 'cel.@mapInsert', [accumulated(at), args.at(-1)!]);
  return collect(at, target, variables(args, 2), emptyMap(at), add, args.length === 4 ? args[2] : undefined);
};

/**
 * Builds an expression that evaluates `result` with a local variable `name` set to `value`. The expression is a loop
 * over an empty list, with that variable as its accumulator.
 */
function bind(at: number, name: string, value: Node, result: Node): Node {
  const parts = { start: value, condition: literal(at, false), step: ident(at, name), result };
  return { ...loop(at, list(at, []), { variable: '#unused', second: null }, parts), accumulator: name };
}

const optional =
  (flat: boolean): Macro =>
  (at, target, args) => {
    const name = variable(args[0]!, `${flat ? 'optFlatMap' : 'optMap'}() variable name must be a simple identifier`);
    const result = bind(at, name, call(at, 'value', [], target), args[1]!);
    return call(at, '_?_:_', [
      call(at, 'hasValue', [], target),
      flat ? result : call(at, 'optional.of', [result]),
      call(at, 'optional.none', []),
    ]);
  };

const sortBy: Macro = (at, target, args) => {
  const name = '@__sortBy_input__';
  const keys = map(at, ident(at, name), args);
  return bind(at, name, target, call(at, '@sortByAssociatedKeys', [keys], ident(at, name)));
};

const MACROS: Readonly<Record<string, Macro>> = {
  'all/2': all(1),
  'all/3': all(2),
  'exists/2': exists(1),
  'exists/3': exists(2),
  'exists_one/2': existsOne(1),
  'existsOne/2': existsOne(1),
  'existsOne/3': existsOne(2),
  'exists_one/3': existsOne(2),
  'map/2': map,
  'map/3': map,
  'filter/2': filter,
  'transformList/3': transformList,
  'transformList/4': transformList,
  'transformMap/3': transformMap,
  'transformMap/4': transformMap,
  'transformMapEntry/3': transformMapEntry,
  'transformMapEntry/4': transformMapEntry,
  'optMap/2': optional(false),
  'optFlatMap/2': optional(true),
  'sortBy/2': sortBy,
};

function has(at: number, [arg]: readonly Node[]): Node {
  if (arg?.kind !== 'select') throw new Misuse(arg?.at ?? at, 'invalid argument to has() macro');
  return { ...arg, at, test: true };
}

/** Expands a macro call; returns null if no macro has this name and number of arguments. */
export function expandMacro(
  at: number,
  name: string,
  target: Node | null,
  args: readonly Node[],
  issues: Issue[],
): Node | null {
  const key = `${name}/${args.length}`;
  try {
    if (target === null) return key === 'has/1' ? has(at, args) : null;
    return Object.hasOwn(MACROS, key) ? MACROS[key]!(at, target, args) : null;
  } catch (error) {
    if (!(error instanceof Misuse)) throw error;
    issues.push(error.issue);
    return literal(at, null);
  }
}
