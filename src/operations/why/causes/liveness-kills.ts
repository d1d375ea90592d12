import { parseTime } from '../../../base/time.ts';
import { cause, type Found } from '../../base/cause.ts';
import { lastExit } from '../../base/facts/exits.ts';
import { containersOf } from '../../base/facts/pod-facts.ts';
import { isLive } from '../../base/facts/pod-gates.ts';
import { killedByProbe, probeHandler } from '../../base/facts/probes.ts';
import { type Fix, risk } from '../../base/finding.ts';
import type { Container, ContainerStatus, Pod, Probe } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { ageText, counted } from '../../base/text.ts';
import type { World } from '../../base/world.ts';
import { editCommand, patchCommand, probeTimeoutFix, readLog, templateFix } from '../fixes.ts';

const STARTUP_SECONDS = 600;
const STARTUP_PERIOD_SECONDS = 10;

/** A liveness probe kills the container, often while it is still starting or recovering. */
export const livenessKills = cause({
  id: 'liveness-kills',
  kind: 'Pod',
  applies(pod, world) {
    if (!isLive(pod, world)) return null;
    for (const { spec, status } of containersOf(pod)) {
      if (spec.livenessProbe === undefined || status === undefined || status.restartCount === 0 || status.ready)
        continue;
      if (killedByProbe(pod, spec.name, world, 'liveness'))
        return explainKill(pod, spec, spec.livenessProbe, status, world);
    }
    return null;
  },
});

function explainKill(pod: Pod, container: Container, probe: Probe, status: ContainerStatus, world: World): Found {
  const { initialDelaySeconds = 0, periodSeconds = 10, failureThreshold = 3, timeoutSeconds = 1 } = probe;
  const kill = { container: container.name, probe: probeHandler(probe, world), restarts: status.restartCount };
  const longerTimeout = probeTimeoutFix(pod, container, world);
  if (longerTimeout.length > 0)
    return {
      severity: 'blocks',
      says: reason(
        'LivenessProbeTimesOut',
        { ...kill, timeoutSeconds },
        (p) =>
          `container ${p.container} is killed because its liveness probe (${p.probe}) times out after ${p.timeoutSeconds}s; ${counted(p.restarts, 'restart')}`,
      ),
      rule: {
        text: 'A probe that takes longer than timeoutSeconds counts as failed, whatever its result would have been.',
        source: 'spec.containers[].livenessProbe.timeoutSeconds',
      },
      ways: longerTimeout,
    };
  const exit = lastExit(status);
  const uptimeMs = exit === null ? undefined : parseTime(exit.finishedAt) - parseTime(exit.startedAt);
  const earliestKillMs = (initialDelaySeconds + periodSeconds * failureThreshold) * 1000;
  // If the container ran far longer than the probe needs to kill it, the kill did not happen during startup.
  const duringStartup = !((uptimeMs ?? 0) > 2 * earliestKillMs + 60_000);
  const params = { ...kill, uptimeMs, hasStartupProbe: container.startupProbe !== undefined };
  const killed = (p: typeof params): string =>
    `container ${p.container} is killed by its liveness probe (${p.probe})${p.uptimeMs === undefined ? '' : ` after ${ageText(p.uptimeMs)}`}`;
  const startupFix = duringStartup && !params.hasStartupProbe ? startupProbeFix(pod, container.name, probe, world) : [];
  return {
    severity: 'blocks',
    says: duringStartup
      ? reason(
          'LivenessProbeKillsDuringStartup',
          params,
          (p) =>
            `${killed(p)}, before it is ready${p.hasStartupProbe ? '' : ', and has no startupProbe'}; ${counted(p.restarts, 'restart')}`,
        )
      : reason('LivenessProbeKills', params, (p) => `${killed(p)}; ${counted(p.restarts, 'restart')}`),
    rule: {
      text: `The liveness probe starts ${initialDelaySeconds}s after the container and runs every ${periodSeconds}s; ${failureThreshold} failures in a row kill the container. A startupProbe delays it until the first success.`,
      source: 'spec.containers[].livenessProbe, startupProbe (KEP-950)',
    },
    ways: startupFix.length > 0 ? startupFix : [readLog(pod, container.name, true)],
  };
}

/** Adds a startup probe with the liveness probe's handler. */
function startupProbeFix(
  pod: Pod,
  name: string,
  { httpGet, tcpSocket, exec, grpc }: Probe,
  world: World,
): readonly Fix[] {
  const limits = { periodSeconds: STARTUP_PERIOD_SECONDS, failureThreshold: STARTUP_SECONDS / STARTUP_PERIOD_SECONDS };
  const startupProbe = { httpGet, tcpSocket, exec, grpc, ...limits };
  // `world.quote` masks credentials. If it finds any in the probe, suggest `kubectl edit` instead of a patch that would
  // print them.
  const text = JSON.stringify(startupProbe);
  const canPrint = world.quote(text) === text;
  return templateFix(
    pod,
    world,
    `add a startupProbe that allows ${STARTUP_SECONDS / 60} minutes`,
    (workload) => (canPrint ? patchCommand(workload, { containers: [{ name, startupProbe }] }) : editCommand(workload)),
    risk('a crash recovery that is in progress starts over; volumes are kept'),
  );
}
