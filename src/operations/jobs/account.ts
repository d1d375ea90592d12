import type { JobPlace } from './record.ts';

/** A cluster administrator's Job runs here. Beside the workload, anyone who may create pods could use its permissions. */
export const JOBS_NAMESPACE = 'perdure-jobs';

/** The counterpart of a schedule's ServiceAccount for an administrator's Jobs. Its name is fixed, so a cloud can trust it. */
export const administratorsAccount = (namespace: string, name: string): JobPlace => ({
  namespace: JOBS_NAMESPACE,
  name: `${namespace}.${name}`,
});
