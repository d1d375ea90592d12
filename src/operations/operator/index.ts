export { type ReleaseOptions, releaseAll, releaseSets } from './release.ts';
export { type OperatorOptions, runOperator } from './run.ts';
