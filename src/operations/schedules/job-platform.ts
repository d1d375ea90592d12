import type { Client } from '../../client/client.ts';
import { PODS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { SCHEDULE_LABEL } from '../base/backup-schedule.ts';
import { JOB_USER } from '../workload/pods/helper-pod.ts';
import { constraintOf, forOpenShift } from '../workload/pods/openshift.ts';

/**
 * On OpenShift, leaves a Job's user to the platform. The operator may not create pods, even in a dry run, so it
 * recognizes OpenShift by a pod of the namespace.
 */
export async function forPlatform(client: Client, namespace: string, job: KubeObject): Promise<KubeObject> {
  const pods = { ...PODS, namespace };
  if (!(await client.list<KubeObject>(pods, { limit: 1 })).items.some(constraintOf)) return job;
  const labelSelector = `${SCHEDULE_LABEL}=${job.metadata.labels?.[SCHEDULE_LABEL]}`;
  const { items: earlier } = await client.list<KubeObject>(pods, { labelSelector });
  // An administrator has allowed the usual user, which therefore owns the files in the store.
  if (earlier.some(({ spec }) => spec.securityContext?.runAsUser === JOB_USER)) return job;
  return { ...job, spec: { ...job.spec, template: forOpenShift(job.spec.template) } };
}
