import { cause } from '../../base/cause.ts';
import { containersOf } from '../../base/facts/pod-facts.ts';
import { selectedBy, targetPortOf } from '../../base/facts/service-facts.ts';
import { settingsOf } from '../../base/facts/settings.ts';
import { fix } from '../../base/finding.ts';
import type { Pod } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { listed } from '../../base/text.ts';
import type { World } from '../../base/world.ts';
import { roleOf } from '../../databases/roles.ts';
import { editCommand } from '../fixes.ts';
import { asSet } from '../losses.ts';

/**
 * Returns the ports that a pod declares, and those that its database is known to use. An empty list means that the
 * ports are unknown, so the pod may listen on any.
 */
export function knownPorts(pod: Pod, world: World): readonly number[] {
  const declared = containersOf(pod).flatMap(({ spec }) =>
    (spec.ports ?? []).map(({ containerPort }) => containerPort),
  );
  const database = roleOf(asSet(pod, world), world);
  // If the pod declares no ports, only `peerPorts` (the replication ports) are known. That list is complete for a
  // leader-follower database without sidecars, because its clients use the replication port too. A quorum-based
  // database usually has a separate client port, so its ports count as unknown.
  const isClientPort = database?.hasLeader === true && !database.votes && pod.spec.containers.length === 1;
  return declared.length > 0 || isClientPort ? [...declared, ...(database?.peerPorts ?? [])] : [];
}

/**
 * Whether the pod might listen on this port. Containers need not declare their ports, so a mention in a probe or a
 * setting counts too.
 */
function mayListenOn(port: number, pod: Pod, world: World): boolean {
  const known = knownPorts(pod, world);
  if (known.length === 0 || known.includes(port)) return true;
  return containersOf(pod).some(({ spec }) => {
    const probes = JSON.stringify([spec.readinessProbe, spec.livenessProbe, spec.startupProbe]);
    return new RegExp(`(?<!\\d)${port}(?!\\d)`).test(`${probes} ${settingsOf(spec, asSet(pod, world), world)}`);
  });
}

/** A Service has a numeric targetPort, and nothing suggests that its pods listen on that port. */
export const servicePortUnused = cause({
  id: 'service-port-unused',
  kind: 'Service',
  applies(service, world) {
    const { clusterIP, ports = [] } = service.spec;
    // Skip a headless Service. Its clients connect directly to a pod on a port of their choice, so `targetPort` has no
    // effect.
    const pods = clusterIP === 'None' ? [] : selectedBy(service, world);
    const unused = ports
      .map((each) => ({ port: each.port, targetPort: Number(targetPortOf(each)) }))
      .filter(({ targetPort }) => targetPort > 0 && !pods.some((pod) => mayListenOn(targetPort, pod, world)));
    if (pods.length === 0 || unused.length === 0) return null;
    const known = [...new Set(pods.flatMap((pod) => knownPorts(pod, world)))];
    // An unused extra port is only a risk. Charts often publish such a port, for example for an exporter that is turned
    // off.
    const isSpare = unused.length < ports.length && !unused.some(({ port }) => known.includes(port));
    return {
      severity: isSpare ? 'risk' : 'warning',
      says: reason(
        'TargetPortNotDeclared',
        { ports: unused, known },
        (p) =>
          `connections to ${listed(p.ports.map((each) => `targetPort ${each.targetPort} (of port ${each.port})`))} are probably refused: the selected pods are known to use only ${listed(p.known.map(String))}`,
      ),
      rule: {
        text: 'A Service forwards to a numeric targetPort whether or not anything listens on it, and its endpoints stay Ready.',
        source: 'spec.ports[].targetPort',
      },
      ways: [
        fix('set targetPort to the port that the container listens on', editCommand(subjectOf('Service', service))),
      ],
    };
  },
});
