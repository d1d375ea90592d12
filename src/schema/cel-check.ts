import { admissionEnvironment } from './cel/admission.ts';
import type { Environment } from './cel/check.ts';
import { compile } from './cel/index.ts';

/**
 * Checks that a CEL expression compiles and has the type that `result` names. Returns the error message, or null if the
 * expression is valid. The default environment is that of admission policies.
 */
export function celProblem(
  expression: string,
  result: string,
  environment: Environment = admissionEnvironment(),
): string | null {
  const compiled = compile(expression, environment);
  if (typeof compiled === 'string') return `compilation failed: ${compiled}`;
  if (result === 'dyn' || compiled.type.kind === result || compiled.type.kind === 'dyn') return null;
  return `must evaluate to ${result === 'struct' ? 'Object' : result} but got ${compiled.type.kind}`;
}
