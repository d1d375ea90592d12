import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { isCrashing } from '../../base/facts/exits.ts';
import { containersOf, isReady, unreadyFor } from '../../base/facts/pod-facts.ts';
import { isLive } from '../../base/facts/pod-gates.ts';
import { probeHandler, probeOutput } from '../../base/facts/probes.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { ageText, detail } from '../../base/text.ts';
import { probeTimeoutFix, readLog } from '../fixes.ts';

/**
 * A pod with a failing readiness probe counts as stuck once it has not been Ready for this long. A shorter period may
 * be a normal startup or a brief outage.
 */
const STUCK_AFTER_MS = 60_000;

/** A container is running, and its readiness probe fails. */
export const readinessFails = cause({
  id: 'readiness-fails',
  kind: 'Pod',
  applies(pod, world) {
    if (!isLive(pod, world) || isReady(pod)) return null;
    const spec = containersOf(pod).find(
      ({ spec, status }) =>
        spec.readinessProbe !== undefined &&
        status?.state?.running !== undefined &&
        !status.ready &&
        !isCrashing(status, world.now),
    )?.spec;
    if (spec?.readinessProbe === undefined) return null;
    const { namespace = '', name = '', uid } = pod.metadata;
    const event = world
      .events('Pod', namespace, name, uid)
      .find(
        (each) =>
          each.reason === 'Unhealthy' &&
          each.message.startsWith('Readiness probe') &&
          each.event.involvedObject.fieldPath?.endsWith(`{${spec.name}}`) !== false,
      );
    const unreadyMs = unreadyFor(pod, world);
    if (event === undefined && unreadyMs < STUCK_AFTER_MS) return null;
    return {
      severity: unreadyMs < STUCK_AFTER_MS ? 'waits' : 'blocks',
      says: reason(
        'ReadinessProbeFails',
        {
          container: spec.name,
          probe: probeHandler(spec.readinessProbe, world),
          unreadyMs,
          message: world.quoteInline(probeOutput(event?.message ?? '')),
        },
        (p) =>
          `the readiness probe of ${p.container} (${p.probe}) has been failing for ${ageText(p.unreadyMs)}${detail(p.message)}`,
      ),
      rule: {
        text: 'A pod is Ready while the readiness probes of all its containers succeed. A failing readiness probe never restarts a container.',
        source: 'spec.containers[].readinessProbe',
      },
      ways: [
        ...probeTimeoutFix(pod, spec, world),
        readLog(pod, spec.name),
        fix('open a shell in the container', kubectl(namespace, 'exec', '-it', name, '-c', spec.name, '--', 'sh')),
      ],
    };
  },
});
