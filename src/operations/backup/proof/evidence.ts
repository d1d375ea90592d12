import type { Outcome } from './contents.ts';

export interface Check extends Outcome {
  readonly name: string;
  /**
   * What the check is evidence for. `contents` means that it looked at the data in the restored database. No backup
   * counts as verified without such a check.
   */
  readonly proves: 'bytes' | 'placement' | 'contents';
}

const WEAKEST_FIRST = ['none', 'counted', 'query', 'bytes', 'values'] as const;

/**
 * The kind of evidence that the restored data equals the source's data:
 * - `values`: checksums of all values match.
 * - `bytes`: the backup is a verbatim copy, its checksums match, and the workload accepts it.
 * - `query`: a query that the user supplied has passed.
 * - `counted`: only counts or sizes were compared.
 */
export type Evidence = (typeof WEAKEST_FIRST)[number];

/**
 * Returns the kind of evidence that these checks provide. `isVerbatim` is true if no value was converted on its way
 * into or out of the backup.
 */
export function evidenceOf(checks: readonly Check[], isVerbatim: boolean): Evidence {
  const passed = checks.filter(({ result }) => result === 'passed');
  const ofContents = passed.filter(({ proves }) => proves === 'contents');
  if (ofContents.length === 0 || checks.some(({ incomplete }) => incomplete)) return 'none';
  if (ofContents.some(({ compared }) => compared === 'values')) return 'values';
  if (isVerbatim && passed.some(({ proves }) => proves === 'bytes')) return 'bytes';
  if (ofContents.some(({ name }) => name === 'query')) return 'query';
  return ofContents.some(({ compared }) => compared === 'counted') ? 'counted' : 'none';
}

export const weakestEvidence = (all: readonly Evidence[]): Evidence =>
  WEAKEST_FIRST.find((each) => all.includes(each)) ?? 'none';

export const verifies = (evidence: Evidence): boolean => evidence !== 'none' && evidence !== 'counted';
