import { cause } from '../../base/cause.ts';
import { type ContainerView, containersOf, deletionRequestedAt, graceSeconds } from '../../base/facts/pod-facts.ts';
import { workloadOf } from '../../base/facts/workloads.ts';
import { fix } from '../../base/finding.ts';
import type { Container, Pod } from '../../base/observed.ts';
import { type Reason, reason } from '../../base/reason.ts';
import { ageText } from '../../base/text.ts';
import type { World } from '../../base/world.ts';
import { patchCommand } from '../fixes.ts';

/** The preStop hook uses up the grace period, so the process is killed before it can shut down cleanly. */
export const prestopOverruns = cause({
  id: 'prestop-overruns',
  kind: 'Pod',
  applies(pod, world) {
    const view = containersOf(pod).find(({ spec }) => spec.lifecycle?.preStop !== undefined);
    if (view === undefined) return null;
    const grace = graceSeconds(pod);
    const seconds = sleepSeconds(view.spec);
    const says = observedOverrun(pod, view, world) ?? predictedOverrun(view.spec.name, seconds, grace);
    if (says === null) return null;
    const workload = workloadOf(pod, world);
    const terminationGracePeriodSeconds = Math.max(2 * grace, (seconds ?? 0) + 30);
    return {
      severity: 'warning',
      says,
      rule: {
        text: 'The grace period starts at the deletion and includes the preStop hook. SIGTERM is sent after the hook, and SIGKILL when the period ends (at least 2 s later).',
        source: 'spec.terminationGracePeriodSeconds, lifecycle.preStop',
      },
      ways:
        workload === undefined || workload.kind === 'Job'
          ? []
          : [
              fix(
                'extend the grace period to cover both the hook and the shutdown (triggers a rollout, which still uses the old period)',
                patchCommand(workload, { terminationGracePeriodSeconds }),
              ),
            ],
    };
  },
});

function predictedOverrun(container: string, seconds: number | null, grace: number): Reason | null {
  if (seconds === null || seconds < grace) return null;
  return reason(
    'PreStopSleepTooLong',
    { container, sleepSeconds: seconds, gracePeriodSeconds: grace },
    (p) =>
      `the preStop hook of ${p.container} sleeps for ${p.sleepSeconds}s and the grace period is ${p.gracePeriodSeconds}s, which leaves no time for a clean shutdown`,
  );
}

function observedOverrun(pod: Pod, { spec, status }: ContainerView, world: World): Reason | null {
  const { namespace, name, deletionTimestamp, deletionGracePeriodSeconds = graceSeconds(pod) } = pod.metadata;
  // Include the events of earlier pods with this name, which had the same hook.
  const failed = world
    .events('Pod', namespace, name)
    .some((event) => ['FailedPreStopHook', 'ExceededGracePeriod'].includes(event.reason));
  if (failed)
    return reason(
      'PreStopHookFailed',
      { container: spec.name, gracePeriodSeconds: graceSeconds(pod) },
      (p) =>
        `the preStop hook of ${p.container} failed or did not finish within the grace period of ${p.gracePeriodSeconds}s`,
    );
  if (!(world.since(deletionTimestamp) > 0) || status?.state?.running === undefined) return null;
  return reason(
    'PreStopHookOverdue',
    {
      container: spec.name,
      deletedMs: world.now - deletionRequestedAt(pod),
      gracePeriodSeconds: deletionGracePeriodSeconds,
    },
    (p) =>
      `container ${p.container} has a preStop hook and is still running ${ageText(p.deletedMs)} after the deletion, past its grace period of ${p.gracePeriodSeconds}s, so it is killed without a clean shutdown`,
  );
}

/** Reads how long a preStop hook sleeps, from a `sleep` action or a `sleep N` command. Null if it has neither. */
function sleepSeconds({ lifecycle }: Container): number | null {
  const hook = lifecycle?.preStop;
  if (hook?.sleep !== undefined) return hook.sleep.seconds;
  const command = (hook?.exec?.command ?? []).join(' ');
  const match = /(?:^|[\s;&|])sleep (\d+)(?:s)?(?=$|[\s;&|])/.exec(command);
  return match === null ? null : Number(match[1]);
}
