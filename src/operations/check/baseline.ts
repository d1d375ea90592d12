import { isRecord } from '../../base/json.ts';
import { shortName } from '../base/subject.ts';
import type { CheckFinding } from './survey.ts';

const VERSION = 1;

/**
 * Returns the key that identifies a finding across runs. The key leaves out the message, so rewording a message does
 * not invalidate a baseline.
 */
export function keyOf({ check, subject }: CheckFinding): string {
  return `${check} ${subject.namespace === '' ? '' : `${subject.namespace}/`}${shortName(subject)}`;
}

/** The contents of a baseline file that accepts these findings. */
export function baselineText(findings: readonly CheckFinding[]): string {
  const accepted = [...new Set(findings.map(keyOf))].sort();
  return `${JSON.stringify({ version: VERSION, accepted }, null, 2)}\n`;
}

/**
 * The keys that a baseline file accepts.
 * @throws RangeError if the text is not a baseline
 */
export function readBaseline(text: string): ReadonlySet<string> {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw new RangeError('the file is not valid JSON. Create a baseline with --write-baseline');
  }
  if (!isRecord(value) || value.version !== VERSION || !Array.isArray(value.accepted))
    throw new RangeError(`the file is not a version ${VERSION} baseline. Create one with --write-baseline`);
  return new Set(value.accepted.map(String));
}
