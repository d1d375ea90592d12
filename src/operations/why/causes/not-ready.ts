import { cause } from '../../base/cause.ts';
import { lastExit } from '../../base/facts/exits.ts';
import { conditionOf, containersOf, isDone, isReady, isTerminating, unreadyFor } from '../../base/facts/pod-facts.ts';
import type { ContainerStatus, Pod } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { ageText, detail, listed, plural } from '../../base/text.ts';
import { describePod, readLog } from '../fixes.ts';

const STUCK_AFTER_MS = 60_000;

/** The pod is not Ready, and no other cause explains it. */
export const notReady = cause({
  id: 'not-ready',
  kind: 'Pod',
  fallback: true,
  applies(pod, world) {
    if (isReady(pod) || isDone(pod) || isTerminating(pod) || pod.spec.nodeName === undefined) return null;
    const unreadyMs = unreadyFor(pod, world);
    const unready = containersOf(pod).filter(
      ({ init, spec, status }) =>
        (!init || spec.restartPolicy === 'Always') && status?.ready !== true && !hasCompleted(pod, status),
    );
    // A Job's pod is not Ready once one of its containers has completed, and nothing is wrong with that.
    if (unready.length === 0 && (pod.status.containerStatuses ?? []).some((status) => hasCompleted(pod, status)))
      return null;
    const started = unready.filter(
      ({ status }) => status?.state?.running !== undefined || (status && lastExit(status)) != null,
    );
    const containers = (started.length > 0 ? started : unready).map(({ spec }) => spec.name);
    const subject = (p: { readonly containers: readonly string[] }): string =>
      `${plural(p.containers, 'container')} ${listed(p.containers)} ${plural(p.containers, 'has', 'have')}`;
    const says =
      unready.length === 0
        ? reason(
            'PodNotReady',
            { unreadyMs, message: world.quoteInline(conditionOf(pod, 'Ready')?.message ?? '') },
            (p) => `the pod has not been Ready for ${ageText(p.unreadyMs)}${detail(p.message)}`,
          )
        : started.length === 0
          ? reason(
              'ContainersNotStarted',
              { containers, unreadyMs },
              (p) => `${subject(p)} not started after ${ageText(p.unreadyMs)}`,
            )
          : reason(
              'ContainersNotReady',
              { containers, unreadyMs },
              (p) => `${subject(p)} started but not been ready for ${ageText(p.unreadyMs)}`,
            );
    const isNew = unreadyMs < STUCK_AFTER_MS;
    return {
      severity: isNew ? 'waits' : 'blocks',
      says,
      rule: {
        text: 'A pod is Ready when all of its containers are running and their readiness probes succeed.',
        source: 'status.conditions (Ready)',
      },
      ways: isNew ? [] : [started[0] === undefined ? describePod(pod) : readLog(pod, started[0].spec.name)],
    };
  },
});

const hasCompleted = (pod: Pod, status: ContainerStatus | undefined): boolean =>
  (pod.spec.restartPolicy ?? 'Always') !== 'Always' && status?.state?.terminated?.exitCode === 0;
