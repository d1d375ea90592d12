export { type ReleaseOptions, releaseSets } from './release.ts';
export { type OperatorOptions, runOperator } from './run.ts';
