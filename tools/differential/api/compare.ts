import { deepEqual, isRecord } from '../../../src/base/json.ts';
import type { Json } from './connection.ts';

/** Kinds of difference, the most serious first. */
export const LEVELS = [
  'effect',
  'code',
  'reason',
  'response',
  'managedFields',
  'causes',
  'warnings',
  'wording',
] as const;

export type Level = (typeof LEVELS)[number];

/** The levels at which a difference fails the run unless it is a known one. */
export const isSerious = (level: Level): boolean => LEVELS.indexOf(level) <= LEVELS.indexOf('reason');

/** What one server did with a request, normalized. */
export interface Outcome {
  readonly code: number;
  readonly contentType: string;
  readonly warnings: readonly string[];
  readonly body: Json;
  /** The object as read after the request; null when there is none. */
  readonly stored: Json;
  /** Whether its resourceVersion changed. */
  readonly written: boolean;
}

export interface Difference {
  readonly level: Level;
  /** The path of the field, or the part of the response, that differs. */
  readonly where: string;
  readonly upstream: unknown;
  readonly perdure: unknown;
}

type Mismatch = Omit<Difference, 'level'>;

/** The first path at which two values differ, ignoring fields named `skip`. */
function firstMismatch(upstream: Json, perdure: Json, skip: string, where = ''): Mismatch | null {
  const lists = Array.isArray(upstream) && Array.isArray(perdure) && upstream.length === perdure.length;
  if (!lists && !(isRecord(upstream) && isRecord(perdure))) {
    return deepEqual(upstream, perdure) ? null : { where, upstream, perdure };
  }
  for (const key of new Set([...Object.keys(upstream), ...Object.keys(perdure)])) {
    if (key === skip) continue;
    const found = firstMismatch(
      (upstream as Json)[key],
      (perdure as Json)[key],
      skip,
      lists ? `${where}[${key}]` : `${where}.${key}`,
    );
    if (found !== null) return found;
  }
  return null;
}

export const isFailure = ({ code }: Outcome): boolean => code >= 400 || code === 0;

export const messageOf = ({ body }: Outcome): string =>
  typeof body === 'string' ? body.trim() : (body?.message ?? '');

/** The causes of a failure as sorted `field reason` lines, each once. */
export function causesOf({ body }: Outcome): string[] {
  const causes: Json[] = body?.details?.causes ?? [];
  return [...new Set(causes.map(({ field = '', reason = '' }) => `${field} ${reason}`))].sort();
}

const only = (these: readonly string[], those: readonly string[]): string[] =>
  these.filter((each) => !those.includes(each));

/** Upstream collects many errors by iterating over maps, so their order is not compared. */
function wordsOf(outcome: Outcome): string[] {
  const causes: Json[] = outcome.body?.details?.causes ?? [];
  if (causes.length < 2) return [messageOf(outcome)];
  return [...new Set(causes.map(({ field, message }) => `${field}: ${message}`))];
}

function listMismatch(where: string, upstream: readonly string[], perdure: readonly string[]): Mismatch | null {
  const mismatch = { where, upstream: only(upstream, perdure), perdure: only(perdure, upstream) };
  return mismatch.upstream.length + mismatch.perdure.length === 0 ? null : mismatch;
}

const valueMismatch = (where: string, upstream: unknown, perdure: unknown): Mismatch | null =>
  upstream === perdure ? null : { where, upstream, perdure };

/** The most serious difference between two outcomes. A different code explains a different effect, so it comes first. */
export function compare(upstream: Outcome, perdure: Outcome): Difference | null {
  const failed = isFailure(upstream);
  const stored = (skip: string) => firstMismatch(upstream.stored, perdure.stored, skip);
  const body = (skip: string) => (failed ? null : firstMismatch(upstream.body, perdure.body, skip));
  const warnings = listMismatch('warnings', upstream.warnings, perdure.warnings);
  const checks: readonly (readonly [Level, () => Mismatch | null])[] = [
    ['code', () => valueMismatch('code', upstream.code, perdure.code)],
    ['effect', () => stored('managedFields')],
    ['reason', () => (failed ? valueMismatch('reason', upstream.body?.reason, perdure.body?.reason) : null)],
    ['managedFields', () => stored('')],
    ['effect', () => valueMismatch('written', upstream.written, perdure.written)],
    ['response', () => (failed ? null : valueMismatch('content type', upstream.contentType, perdure.contentType))],
    ['response', () => body('managedFields')],
    ['managedFields', () => body('')],
    ['causes', () => (failed ? listMismatch('causes', causesOf(upstream), causesOf(perdure)) : null)],
    ['warnings', () => (upstream.warnings.length === perdure.warnings.length ? null : warnings)],
    ['wording', () => (failed ? listMismatch('message', wordsOf(upstream), wordsOf(perdure)) : null)],
    ['wording', () => warnings],
  ];
  for (const [level, check] of checks) {
    const mismatch = check();
    if (mismatch !== null) return { level, ...mismatch };
  }
  return null;
}
