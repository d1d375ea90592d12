import { isRecord } from '../../base/json.ts';
import { shortName } from '../base/subject.ts';
import type { CheckFinding } from './survey.ts';

const VERSION = 1;

/** What a finding is known by from run to run: the check and the object, not the words. */
export function keyOf({ check, subject }: CheckFinding): string {
  return `${check} ${subject.namespace === '' ? '' : `${subject.namespace}/`}${shortName(subject)}`;
}

/** The findings that are accepted for now, as a file to keep beside the manifests. */
export function baselineText(findings: readonly CheckFinding[]): string {
  const accepted = [...new Set(findings.map(keyOf))].sort();
  return `${JSON.stringify({ version: VERSION, accepted }, null, 2)}\n`;
}

/**
 * The keys in a baseline.
 * @throws RangeError for what is none
 */
export function readBaseline(text: string): ReadonlySet<string> {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw new RangeError('it is not JSON');
  }
  if (!isRecord(value) || value.version !== VERSION || !Array.isArray(value.accepted))
    throw new RangeError(`it is no baseline of version ${VERSION}; write one with --write-baseline`);
  return new Set(value.accepted.map(String));
}
