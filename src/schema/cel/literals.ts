import { re2 } from '../../base/re2.ts';
import type { Call, Node } from './ast.ts';
import { CelError, type Issue } from './errors.ts';
import { formatProblem } from './functions/format.ts';
import { parseDuration, parseTimestamp } from './times.ts';
import { type CelType, isOptional, sameType, showType } from './types.ts';

/** Conversions that are evaluated at compile time if their argument is a literal. */
const CONVERSIONS = new Set(['bool', 'bytes', 'double', 'duration', 'int', 'string', 'timestamp', 'uint']);

const CHECKS: Readonly<Record<string, (text: string) => boolean>> = {
  duration: (text) => parseDuration(text) !== null,
  timestamp: (text) => parseTimestamp(text) !== null,
  matches: (text) => typeof re2(text) !== 'string',
};

function children(node: Node): readonly Node[] {
  switch (node.kind) {
    case 'select':
      return [node.operand];
    case 'call':
      return node.target === null ? node.args : [node.target, ...node.args];
    case 'list':
      return node.items;
    case 'map':
    case 'struct':
      return node.entries.flatMap(({ key, value }) => [key, value]);
    case 'comprehension':
      return [node.range, node.start, node.condition, node.step, node.result];
    default:
      return [];
  }
}

function calls(node: Node): readonly Call[] {
  const below = children(node).flatMap(calls);
  return node.kind === 'call' ? [node, ...below] : below;
}

/** Checks a literal format string against the types of its arguments. */
function checkFormat({ at, target, args: [values] }: Call, issues: Issue[]): void {
  if (target?.kind !== 'literal' || values?.kind !== 'list') return;
  const types = values.items.map(({ type }) => type!);
  const problem = formatProblem(String(target.value), types);
  if (problem !== null) issues.push({ at: values.items[problem[0]]?.at ?? at, message: problem[1] });
}

/**
 * Checks that the items of a list literal, or the keys or values of a map literal, all have the same type. The type
 * checker alone would accept mixed types.
 */
function checkItems(items: readonly Node[], optional: readonly boolean[], issues: Issue[], once = false): void {
  let first: CelType | null = null;
  for (const [i, { at, type: whole }] of items.entries()) {
    const type = optional[i] === true && isOptional(whole!) ? whole!.of[0]! : whole!;
    first ??= type;
    if (sameType(first, type)) continue;
    issues.push({ at, message: `expected type '${showType(first)}' but found '${showType(type)}'` });
    if (once) return;
  }
}

function checkAggregates(node: Node, issues: Issue[]): void {
  if (node.kind === 'call' && node.name === 'format') return;
  if (node.kind === 'list') checkItems(node.items, node.optional, issues, true);
  else if (node.kind === 'map') {
    const optional = node.entries.map((entry) => entry.optional);
    checkItems(
      node.entries.map(({ key }) => key),
      [],
      issues,
    );
    checkItems(
      node.entries.map(({ value }) => value),
      optional,
      issues,
    );
  }
  for (const child of children(node)) checkAggregates(child, issues);
}

/**
 * Checks the literals in an expression, and adds errors to `issues`. Lists and maps must not mix types. Durations,
 * timestamps, regular expressions and format strings must be valid.
 */
export function checkLiterals(node: Node, issues: Issue[]): void {
  checkAggregates(node, issues);
  for (const call of calls(node)) {
    if (call.name === 'format') checkFormat(call, issues);
    const last = call.args.at(-1);
    const wrong =
      Object.hasOwn(CHECKS, call.name) &&
      last?.kind === 'literal' &&
      typeof last.value === 'string' &&
      !CHECKS[call.name]!(last.value);
    if (wrong) issues.push({ at: last.at, message: `invalid ${call.name} argument` });
  }
}

/**
 * Finds a call that fails on every run because of a literal argument, such as `int('x')`. Returns that call's error
 * message, or null if there is no such call.
 */
export function neverRuns(node: Node): string | null {
  for (const { name, args, target, overloads } of calls(node)) {
    const last = args.at(-1);
    if (last?.kind !== 'literal') continue;
    if ((name === 'find' || name === 'findAll') && args[0]!.kind === 'literal') {
      const regex = re2(String(args[0]!.value));
      if (typeof regex === 'string') return regex;
    }
    if (target !== null || !CONVERSIONS.has(name)) continue;
    try {
      overloads![0]!.run(last.value as never);
    } catch (error) {
      if (error instanceof CelError) return error.message;
      throw error;
    }
  }
  return null;
}
