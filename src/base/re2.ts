import { createRequire } from 'node:module';
import type { RE2JS } from 're2js';

/** Loaded on first use, to keep startup fast. */
let library: typeof import('re2js') | undefined;

const known = new Map<string, RE2JS | string>();
const MAX_KNOWN = 1000;

/**
 * Compiles `text` with the syntax of Go's `regexp`. If it is invalid, returns Go's error message instead. Matching
 * takes linear time for any expression, which matters because users supply the expressions.
 */
export function re2(text: string): RE2JS | string {
  let found = known.get(text);
  if (found !== undefined) return found;
  library ??= createRequire(import.meta.url)('re2js') as typeof import('re2js');
  try {
    found = library.RE2JS.compile(text);
  } catch (error) {
    // Go's error messages always end by quoting the faulty part of the expression. For an error "at end of expression",
    // Go prints an empty pair of backticks, which re2js omits. Append the backticks to match Go.
    found = (error as Error).message.replace(/at end of expression$/, '$&: ``');
  }
  if (known.size >= MAX_KNOWN) known.clear();
  known.set(text, found);
  return found;
}
