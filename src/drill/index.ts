export type { DrillOptions } from './options.ts';
export { printJunit } from './print/junit.ts';
export { printText } from './print/text.ts';
export type { DrillReport } from './report.ts';
export { drill } from './run.ts';
export { DEFAULT_SCENARIO, DRILL_STEPS, roundsOfDocument, roundsOfWords } from './scenario.ts';
export { readWorkloadFile } from './workloads/custom.ts';
