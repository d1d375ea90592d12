import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { Schema } from '../structural/schema.ts';
import { declare } from './declaration.ts';
import { CelError, compile } from './index.ts';
import { valueOfJson } from './json-values.ts';
import { showType } from './types.ts';
import { Duration, MapValue, Optional, Timestamp, TypeValue, Uint } from './values.ts';

interface Case {
  readonly expression: string;
  readonly compile?: string;
  readonly program?: string;
  readonly type?: string;
  readonly cost?: string;
  readonly value?: string;
  readonly error?: string;
}

/** Answers of Kubernetes 1.36's own libraries: `EnvSet.StoredExpressionsEnv()` over the schema's declarations. */
const recorded = JSON.parse(readFileSync(new URL('testdata/expressions.json', import.meta.url), 'utf8')) as {
  readonly schema: Schema;
  readonly self: object;
  readonly expressions: readonly Case[];
};

/** Go's `%v`. */
function shown(value: unknown): string {
  if (value instanceof Optional) return shown(value.value ?? null);
  if (value instanceof Uint) return String(value.value);
  if (value instanceof Uint8Array) return `[${[...value].join(' ')}]`;
  if (Array.isArray(value)) return `[${Array.from(value, shown).join(' ')}]`;
  if (value instanceof MapValue)
    return `map[${[...value.keys()]
      .map((key) => `${key}:${shown(value.get(key))}`)
      .sort()
      .join(' ')}]`;
  if (value instanceof TypeValue) return value.name;
  if (value instanceof Duration) return `${value.nanos}ns`;
  if (value instanceof Timestamp) return `${value.nanos}ns`;
  return value === null ? '<nil>' : String(value);
}

const root = declare(recorded.schema, 'selfT', false)!;
const self = valueOfJson(recorded.self, recorded.schema);

function answer(expression: string): Omit<Case, 'expression'> {
  const made = compile(expression, { variables: new Map([['self', root.type]]) });
  if (typeof made === 'string') return { compile: made };
  const type = showType(made.type);
  const cost = String(made.cost(root));
  if (made.problem !== null) return { type, cost, program: made.problem };
  try {
    return { type, cost, value: shown(made.program.run([self], 1e6)) };
  } catch (error) {
    if (error instanceof CelError) return { type, cost, error: error.message };
    throw error;
  }
}

it.each(recorded.expressions.map((one) => [one.expression, one] as const))('answers %s', (expression, one) => {
  const { expression: _expression, spent: _spent, ...wanted } = one as Case & { spent?: number };
  const most = wanted.cost === undefined ? {} : { cost: String(Number(wanted.cost.split('-').at(-1))) };
  expect(answer(expression)).toEqual({ ...wanted, ...most });
});

it('rejects a leading zero in the last octet of an address', () => {
  expect(answer("[isIP('1.2.3.04'), isCIDR('1.2.3.00/24'), isIP('1.2.3.0')]").value).toBe('[false false true]');
});
