import type { Checker, CheckerContext, CheckerDefinition } from './checker.ts';
import { controllerRef, described, isFinished, isTerminating } from './facts.ts';
import { holds, isOver } from './jobs.ts';

const TRACKING = 'batch.kubernetes.io/job-tracking';

class JobsAtRest implements Checker {
  readonly #context: CheckerContext;

  constructor(context: CheckerContext) {
    this.#context = context;
  }

  settled(): void {
    const { history, evaluated, violated } = this.#context;
    const pods = [...history.all('core/pods').values()];
    for (const pod of pods) {
      // No finished or orphaned pod may still have the tracking finalizer.
      if (pod.metadata.finalizers?.includes(TRACKING) && (isFinished(pod) || controllerRef(pod) === undefined))
        violated(`${described(pod)} has finished but is still not counted`);
    }
    for (const job of history.all('batch/jobs').values()) {
      evaluated();
      const { status = {}, spec } = job;
      const active = pods.filter(
        (pod) => controllerRef(pod)?.uid === job.metadata.uid && !isFinished(pod) && !isTerminating(pod),
      ).length;
      if (isOver(job)) {
        if (active > 0) violated(`${described(job)} has finished but has ${active} running pods`);
        const enough = spec.successPolicy !== undefined || (status.succeeded ?? 0) >= (spec.completions ?? 1);
        if (holds(job, 'Complete') && !enough)
          violated(`${described(job)} is complete with ${status.succeeded ?? 0} of ${spec.completions}`);
      } else if (active === 0 && spec.suspend !== true)
        violated(`${described(job)} has not finished, but it has no running pods`);
      if ((status.active ?? 0) !== active)
        violated(`${described(job)} reports that ${status.active ?? 0} pods are active, there are ${active}`);
    }
  }
}

export const J4: CheckerDefinition = {
  id: 'J4',
  title: 'in the steady state, a Job is finished or running, its status is accurate, and no pod is uncounted',
  create: (context) => new JobsAtRest(context),
};
