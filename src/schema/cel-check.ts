import { admissionEnvironment } from './cel/admission.ts';
import type { Environment } from './cel/check.ts';
import { compile } from './cel/index.ts';

/** Why an expression (by default, of an admission policy) does not compile, or gives no `result`; null when nothing is wrong. */
export function celProblem(
  expression: string,
  result: string,
  environment: Environment = admissionEnvironment(),
): string | null {
  const made = compile(expression, environment);
  if (typeof made === 'string') return `compilation failed: ${made}`;
  if (result === 'dyn' || made.type.kind === result || made.type.kind === 'dyn') return null;
  return `must evaluate to ${result === 'struct' ? 'Object' : result} but got ${made.type.kind}`;
}
