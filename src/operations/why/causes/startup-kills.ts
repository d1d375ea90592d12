import { cause } from '../../base/cause.ts';
import { containersOf } from '../../base/facts/pod-facts.ts';
import { isLive } from '../../base/facts/pod-gates.ts';
import { killedByProbe, probeHandler, probeOutput } from '../../base/facts/probes.ts';
import { reason } from '../../base/reason.ts';
import { counted, detail } from '../../base/text.ts';
import { editCommand, probeTimeoutFix, readLog, templateFix } from '../fixes.ts';

/** The startup probe does not succeed in time, so the kubelet kills the container. */
export const startupKills = cause({
  id: 'startup-kills',
  kind: 'Pod',
  applies(pod, world) {
    if (!isLive(pod, world)) return null;
    const { namespace = '', name = '', uid } = pod.metadata;
    for (const { spec, status } of containersOf(pod)) {
      const probe = spec.startupProbe;
      if (probe === undefined || status === undefined || status.restartCount === 0 || status.started === true) continue;
      if (!killedByProbe(pod, spec.name, world, 'startup')) continue;
      const failure = world
        .events('Pod', namespace, name, uid)
        .find((event) => event.reason === 'Unhealthy' && event.message.startsWith('Startup probe'));
      return {
        severity: 'blocks',
        says: reason(
          'StartupProbeKills',
          {
            container: spec.name,
            probe: probeHandler(probe, world),
            allowedSeconds:
              (probe.initialDelaySeconds ?? 0) + (probe.periodSeconds ?? 10) * (probe.failureThreshold ?? 3),
            restarts: status.restartCount,
            message: world.quoteInline(probeOutput(failure?.message ?? '')),
          },
          (p) =>
            `container ${p.container} is killed because its startup probe (${p.probe}) does not succeed within ${p.allowedSeconds}s${detail(p.message)}; ${counted(p.restarts, 'restart')}`,
        ),
        rule: {
          text: 'A container has periodSeconds × failureThreshold to start. After that it is killed and restarted.',
          source: 'spec.containers[].startupProbe',
        },
        ways: [
          ...probeTimeoutFix(pod, spec, world),
          readLog(pod, spec.name, true),
          ...templateFix(pod, world, "raise the startup probe's failureThreshold", editCommand),
        ],
      };
    }
    return null;
  },
});
