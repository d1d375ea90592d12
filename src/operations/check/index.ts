export { baselineText, keyOf, readBaseline } from './baseline.ts';
export { type CheckResult, check, checkManifests } from './check.ts';
export { jsonReport } from './print/json.ts';
export { junitReport } from './print/junit.ts';
export { sarifReport } from './print/sarif.ts';
export { textReport } from './print/text.ts';
export type { Place, Report } from './report.ts';
export type { CheckSeverity } from './rule.ts';
export { CHECK_SEVERITIES } from './survey.ts';
