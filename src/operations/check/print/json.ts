import type { Report } from '../report.ts';

/** One JSON document. Fields may be added in later releases, but not removed. */
export function jsonReport({ sets, findings, ignored, accepted, unseen, placeOf }: Report): string {
  const placed = findings.map((finding) => ({ ...finding, ...placeOf(finding.subject) }));
  return `${JSON.stringify({ sets, findings: placed, ignored, accepted, unseen }, null, 2)}\n`;
}
