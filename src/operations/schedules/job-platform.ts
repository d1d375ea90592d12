import type { Client } from '../../client/client.ts';
import { PODS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Labels } from '../../schema/selectors.ts';
import { SCHEDULE_LABEL } from '../base/backup-schedule.ts';
import { JOB_USER } from '../workload/pods/helper-pod.ts';
import { runsOnAutopilot, withoutAutoscalerMark } from '../workload/pods/marks.ts';
import { constraintOf, forOpenShift } from '../workload/pods/openshift.ts';

const withTemplate = (job: KubeObject, template: KubeObject): KubeObject => ({
  ...job,
  spec: { ...job.spec, template },
});

/**
 * On OpenShift, leaves a Job's user to the platform. On GKE Autopilot, keeps each Job from needing a node for
 * extended-duration pods, unless the schedule's own `podAnnotations` ask for one. The operator may not create pods, even
 * in a dry run, so it recognizes the platform by a pod of the namespace.
 */
export async function forPlatform(
  client: Client,
  namespace: string,
  job: KubeObject,
  podAnnotations: Labels = {},
): Promise<KubeObject> {
  const pods = { ...PODS, namespace };
  const { items: sample } = await client.list<KubeObject>(pods, { limit: 1 });
  if (sample.some(runsOnAutopilot)) {
    const { metadata, ...template } = withoutAutoscalerMark(job.spec.template);
    const annotations = { ...metadata.annotations, ...podAnnotations };
    return withTemplate(job, { ...template, metadata: { ...metadata, annotations } });
  }
  if (!sample.some(constraintOf)) return job;
  const labelSelector = `${SCHEDULE_LABEL}=${job.metadata.labels?.[SCHEDULE_LABEL]}`;
  const { items: earlier } = await client.list<KubeObject>(pods, { labelSelector });
  // An administrator has allowed the usual user, which therefore owns the files in the store.
  if (earlier.some(({ spec }) => spec.securityContext?.runAsUser === JOB_USER)) return job;
  return withTemplate(job, forOpenShift(job.spec.template));
}
