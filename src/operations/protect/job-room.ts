// The operator may not create pods, even in a dry run, so it cannot fit a schedule's Jobs into a quota. `protect` can.

import type { KubeObject } from '../../schema/object.ts';
import type { BackupSchedule } from '../base/backup-schedule.ts';
import type { Context } from '../base/context.ts';
import type { StatefulSet } from '../base/observed.ts';
import { listed } from '../base/text.ts';
import { jobFor } from '../schedules/job.ts';
import { readSubject } from '../schedules/subject.ts';
import { exceedsQuota, firstAdmitted } from '../workload/pods/admit.ts';
import type { Resources } from '../workload/pods/helper-pod.ts';
import { JOB_LIMITS } from '../workload/pods/sizes.ts';

/**
 * Returns a new schedule whose Jobs fit the namespace's quotas. It gets `resources` only if the default ones do not fit,
 * and smaller ones do. A quota that has no room at all is only a warning, because it may have some soon.
 */
export async function fittedToQuota(
  context: Context,
  set: StatefulSet,
  schedule: BackupSchedule,
): Promise<BackupSchedule> {
  const { namespace = '', name } = schedule.metadata;
  if (schedule.spec.resources !== undefined) return schedule;
  const subject = await readSubject(context.client, schedule, [set as unknown as KubeObject]);
  const { image = '' } = set.spec.template.spec.containers[0]!;
  const run = { job: `${name}-check`, dueAt: '' };
  const { metadata, spec } = jobFor(schedule, 'backup', run, schedule.spec.image ?? image, subject).spec.template;
  const [container] = spec.containers;
  const usual: Resources = container.resources;
  const pods = JOB_LIMITS.map((limits) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...metadata, name: run.job },
    spec: {
      ...spec,
      // The schedule's ServiceAccount does not exist yet.
      serviceAccountName: undefined,
      // An init container gets the same resources, so it adds nothing.
      initContainers: undefined,
      containers: [{ ...container, resources: { ...usual, limits: { ...usual.limits, ...limits } } }],
    },
  }));
  const refusalOf = (error: Error): Error => {
    context.signal.throwIfAborted();
    return error;
  };
  // Any other rejection, such as of a user who may not create pods, is left to the first run.
  if (!exceedsQuota(await firstAdmitted(context, namespace, pods.slice(0, 1)).catch(refusalOf))) return schedule;
  const fitting = await firstAdmitted(context, namespace, pods.slice(1)).catch(refusalOf);
  if (fitting instanceof Error) {
    context.warn('next-step', `the backup Jobs cannot start until a quota has room for them: ${fitting.message}`);
    return schedule;
  }
  const { resources } = fitting.spec.containers[0];
  const limits = Object.entries(resources.limits).map(([resource, amount]) => `${amount} of ${resource}`);
  context.warn(
    'next-step',
    `to fit a quota, the backup Jobs are limited to ${listed(limits)}. A large backup may need more: raise the quota, and spec.resources of BackupSchedule ${name}`,
  );
  return { ...schedule, spec: { ...schedule.spec, resources } };
}
