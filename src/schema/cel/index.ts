import { check, type Environment } from './check.ts';
import { estimateCost } from './cost.ts';
import type { Declaration } from './declaration.ts';
import { type Issue, showIssues } from './errors.ts';
import { checkLiterals, neverRuns } from './literals.ts';
import { parse } from './parse.ts';
import { type Program, program } from './run.ts';
import type { CelType } from './types.ts';

export type { Environment } from './check.ts';
export { CelError } from './errors.ts';
export type { Program } from './run.ts';

/** A type-checked expression in Kubernetes' dialect of the Common Expression Language (CEL). */
export interface Compiled {
  readonly type: CelType;
  readonly program: Program;
  /**
   * Some expressions compile but always fail when evaluated. This field holds the reason, and is null for all other
   * expressions.
   */
  readonly problem: string | null;
  /** Whether the expression refers to the variable `name`. */
  uses(name: string): boolean;
  /** Estimates the maximum cost of evaluating the expression on a value that `root` describes. */
  cost(root: Declaration): number;
}

/** The maximum length of an expression, in characters. */
const MAX_LENGTH = 100_000;

/** Compiles an expression. On failure, returns the error message that Kubernetes' compiler would give. */
export function compile(text: string, environment: Environment): Compiled | string {
  if (text.length > MAX_LENGTH) {
    const message = `expression code point size exceeds limit: size: ${text.length}, limit ${MAX_LENGTH}`;
    return `ERROR: <input>:-1:0: ${message}`;
  }
  try {
    return compiled(text, environment);
  } catch (error) {
    // A very deep expression overflowed the stack.
    if (error instanceof RangeError) return 'ERROR: <input>:-1:0: expression recursion limit exceeded: 250';
    throw error;
  }
}

function compiled(text: string, environment: Environment): Compiled | string {
  const issues: Issue[] = [];
  const node = parse(text, issues);
  const type = node === null ? null : check(node, environment, issues);
  if (node !== null && issues.length === 0) checkLiterals(node, issues);
  if (node === null || type === null || issues.length > 0) return showIssues(text, issues);
  const names = [...environment.variables.keys()];
  return {
    type,
    program: program(node, names),
    problem: neverRuns(node),
    uses: (name) => new RegExp(`(?<![\\w.])${name}(?!\\w)`).test(text.replace(/'(\\.|[^'\\])*'|"(\\.|[^"\\])*"/g, '')),
    cost: (root) => estimateCost(node, root),
  };
}
