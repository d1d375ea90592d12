import { causeForKinds } from '../../base/cause.ts';
import { exitParams, exitText, lastExit } from '../../base/facts/exits.ts';
import { containersOf, isReady } from '../../base/facts/pod-facts.ts';
import { sinceRestart } from '../../base/facts/pod-history.ts';
import { podsOfSubject, WORKLOAD_KINDS } from '../../base/facts/workloads.ts';
import { reason } from '../../base/reason.ts';
import { ageText, counted, listed, namesOf } from '../../base/text.ts';
import { readLog } from '../fixes.ts';

/**
 * A restart in the last ten minutes is a warning, and an older one is a note. Ten minutes is also how long the kubelet
 * waits before it resets a container's restart backoff.
 */
const WARN_WITHIN_MS = 600_000;

/** Containers that are ready now, but restarted within the last day. */
export const recentRestarts = causeForKinds([...WORKLOAD_KINDS, 'Pod'], {
  id: 'recent-restarts',
  applies(_, world, subject) {
    const [last, ...others] = podsOfSubject(subject, world)
      .filter((pod) => isReady(pod))
      .flatMap((pod) =>
        containersOf(pod).flatMap(({ spec, status }) => {
          const ageMs = status?.state?.running && sinceRestart(status, world);
          return status === undefined || ageMs === undefined ? [] : [{ pod, container: spec.name, status, ageMs }];
        }),
      )
      .sort((a, b) => a.ageMs - b.ageMs);
    if (last === undefined) return null;
    const { pod, container, status, ageMs } = last;
    return {
      severity: ageMs < WARN_WITHIN_MS ? 'warning' : 'note',
      says: reason(
        'ContainerRestarted',
        {
          pod: pod.metadata.name,
          container,
          restarts: status.restartCount,
          ageMs,
          exit: exitParams(lastExit(status)!, world),
          otherPods: namesOf([...new Set(others.map((each) => each.pod))].filter((other) => other !== pod)),
        },
        (p) =>
          `container ${p.container} of ${p.pod} has restarted ${counted(p.restarts, 'time')}, most recently ${ageText(p.ageMs)} ago (${exitText(p.exit)})${p.otherPods.length === 0 ? '' : `; ${listed(p.otherPods)} also restarted`}`,
      ),
      ways: [readLog(pod, container, true)],
    };
  },
});
