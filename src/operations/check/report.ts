import type { Subject } from '../base/subject.ts';
import type { CheckFinding, CheckSeverity } from './survey.ts';

/** Where an object stands in files. */
export interface Place {
  readonly file: string;
  readonly line: number;
}

/** What is printed, in whatever form. */
export interface Report {
  readonly sets: readonly Subject[];
  readonly findings: readonly CheckFinding[];
  /** Left out because a set asks for it. */
  readonly ignored: number;
  /** Left out because the baseline has them. */
  readonly accepted: number;
  /** What could not be looked at. */
  readonly unseen: readonly string[];
  /** Undefined for objects of a cluster. */
  readonly placeOf: (subject: Subject) => Place | undefined;
}

export function countOf({ findings }: Report, severity: CheckSeverity): number {
  return findings.filter((finding) => finding.severity === severity).length;
}
