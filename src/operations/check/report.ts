import type { Subject } from '../base/subject.ts';
import type { CheckSeverity } from './rule.ts';
import type { CheckFinding } from './survey.ts';

/** Where an object is defined in the input. */
export interface Place {
  readonly file: string;
  readonly line: number;
}

/** The input of every output format. */
export interface Report {
  readonly sets: readonly Subject[];
  readonly findings: readonly CheckFinding[];
  /** The number of findings that annotations suppress. */
  readonly ignored: number;
  /** The number of findings that the baseline suppresses. */
  readonly accepted: number;
  /** What could not be checked, each with the reason. */
  readonly unseen: readonly string[];
  /** Returns where an object is defined in the manifests, or undefined if it was read from a cluster. */
  readonly placeOf: (subject: Subject) => Place | undefined;
}

export function countOf({ findings }: Report, severity: CheckSeverity): number {
  return findings.filter((finding) => finding.severity === severity).length;
}
