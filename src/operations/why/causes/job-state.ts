import { cause, type Found } from '../../base/cause.ts';
import { mergePatch } from '../../base/commands.ts';
import { isDone, isReady, isTerminating } from '../../base/facts/pod-facts.ts';
import { isJobComplete, jobFailure, podsOfWorkload } from '../../base/facts/workloads.ts';
import { fix, type Severity } from '../../base/finding.ts';
import type { Pod } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { type Subject, shortKind, subjectOf } from '../../base/subject.ts';
import { counted, detail, listedAre, namesOf } from '../../base/text.ts';
import { describeFix } from '../fixes.ts';

const RULE = {
  text: 'A Job retries failed pods with backoff until it reaches backoffLimit or activeDeadlineSeconds. A failed Job is never restarted; create a new one.',
  source: 'spec.backoffLimit, spec.activeDeadlineSeconds',
};

const MAX_EXPLAINED = 2;

/** A Job has failed, is suspended, is retrying, or has pods that cannot run. */
export const jobState = cause({
  id: 'job-state',
  kind: 'Job',
  applies(job, world) {
    if (isJobComplete(job) || job.metadata.deletionTimestamp !== undefined) return null;
    const subject = subjectOf('Job', job);
    const pods = podsOfWorkload(subject, world);
    const lastFailed = pods
      .filter(({ status }) => status.phase === 'Failed')
      .slice(0, 1)
      .map((pod) => subjectOf('Pod', pod));
    const failure = jobFailure(job);
    if (failure !== undefined)
      return {
        severity: 'blocks',
        says: reason(
          'JobFailed',
          { reason: failure.reason, message: world.quoteInline(failure.message ?? '') },
          (p) => `the Job has failed (${p.reason})${detail(p.message)}`,
        ),
        rule: RULE,
        ways: [describeFix(subject)],
        next: lastFailed,
      };
    if (job.spec.suspend === true) return suspended(subject, 'blocks');
    const stuck = pods.filter((pod) => !isDone(pod) && !isWorking(pod));
    if (stuck.length > 0)
      return {
        severity: 'follows',
        says: reason('JobPodsNotRunning', { pods: namesOf(stuck) }, (p) => `${listedAre(p.pods)} not running normally`),
        next: stuck.slice(0, MAX_EXPLAINED).map((pod) => subjectOf('Pod', pod)),
      };
    const { failed = 0 } = job.status;
    if (failed === 0) return null;
    return {
      severity: 'waits',
      says: reason(
        'JobRetrying',
        { failed, backoffLimit: job.spec.backoffLimit },
        (p) => `the Job is retrying after ${counted(p.failed, 'failed pod')} (backoffLimit ${p.backoffLimit})`,
      ),
      rule: RULE,
      next: lastFailed,
    };
  },
});

/**
 * Whether a Job's pod is running normally. The pod need not be Ready, because some of its containers may have
 * completed.
 */
const isWorking = (pod: Pod): boolean =>
  pod.status.phase === 'Running' &&
  !isTerminating(pod) &&
  (isReady(pod) ||
    (pod.status.containerStatuses ?? []).every(({ ready, state }) => ready || state?.terminated?.exitCode === 0));

export function suspended({ kind, namespace, name }: Subject, severity: Severity): Found {
  return {
    severity,
    says: reason('Suspended', { kind }, (p) => `the ${p.kind} is suspended`),
    rule: { text: 'A suspended Job runs no pods, and a suspended CronJob creates no Jobs.', source: 'spec.suspend' },
    ways: [fix(`resume the ${kind}`, mergePatch(namespace, shortKind(kind), name, { spec: { suspend: false } }))],
  };
}
