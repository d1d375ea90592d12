import { cause } from '../../base/cause.ts';
import { kubectl, logsOf } from '../../base/commands.ts';
import { isCrashing } from '../../base/facts/exits.ts';
import { containersOf, isReady, unreadyFor } from '../../base/facts/pod-facts.ts';
import { isLive } from '../../base/facts/pod-gates.ts';
import { probeFailure, probeText } from '../../base/facts/probes.ts';
import { fix } from '../../base/finding.ts';
import { ageText } from '../../base/text.ts';
import { moreTimeForProbes } from '../hasty-probe.ts';

/** A start, or a stumble, may take that long before somebody has to look. */
const PATIENCE_MS = 60_000;

/** A container runs, and its readiness probe says no. */
export const readinessFails = cause({
  id: 'readiness-fails',
  kind: 'Pod',
  applies(pod, world) {
    if (!isLive(pod, world) || isReady(pod)) return null;
    const hit = containersOf(pod).find(
      ({ spec, status, init }) =>
        !init &&
        spec.readinessProbe !== undefined &&
        status?.state?.running !== undefined &&
        !status.ready &&
        !isCrashing(status, world.now),
    );
    if (hit?.spec.readinessProbe === undefined) return null;
    const { namespace = '', name = '', uid } = pod.metadata;
    const { spec } = hit;
    const event = world
      .events('Pod', namespace, name, uid)
      .find(({ reason, message }) => reason === 'Unhealthy' && message.startsWith('Readiness probe'));
    const unready = unreadyFor(pod, world);
    if (event === undefined && unready < PATIENCE_MS) return null;
    const { does, output } =
      event === undefined ? { does: 'has not succeeded', output: '' } : probeFailure(event.message);
    const patience = moreTimeForProbes(pod, spec, world);
    return {
      severity: unready < PATIENCE_MS ? 'waits' : 'blocks',
      says: `readiness of ${spec.name} ${does} for ${ageText(unready)}${output} (${probeText(hit.spec.readinessProbe)})`,
      rule: {
        text: 'A pod is Ready while the readiness probes of all its containers succeed; a failing one never restarts anything.',
        source: 'spec.containers[].readinessProbe',
      },
      ways: [
        ...(patience === null ? [] : [patience]),
        fix('see what the application says about it', logsOf(namespace, name, spec.name)),
        fix('look inside', kubectl(namespace, 'exec', '-it', name, '-c', spec.name, '--', 'sh')),
      ],
    };
  },
});
