import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { lastExit } from '../../base/facts/exits.ts';
import { deniedConnection, deniedDns, type Endpoint } from '../../base/facts/network-policies.ts';
import { lastOutput } from '../../base/facts/output.ts';
import { setOf } from '../../base/facts/owner.ts';
import { containersOf, isReady, isTerminating, wordsOf } from '../../base/facts/pod-facts.ts';
import { nodeLost } from '../../base/facts/pod-gates.ts';
import { selectedBy } from '../../base/facts/service-facts.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { fix } from '../../base/finding.ts';
import type { Pod, Service } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { listed, plural } from '../../base/text.ts';
import type { World } from '../../base/world.ts';

const endpointOf = (pod: Pod): Endpoint => ({
  namespace: pod.metadata.namespace ?? '',
  labels: pod.metadata.labels,
  containers: pod.spec.containers,
  ip: pod.status.podIP,
});

/**
 * Collects the words in a pod's configuration, last output and probe failures, to find the Services and ports that it
 * uses. Host names are split at their dots, so `db.shop.svc` yields the Service name `db`.
 */
function mentionsOf(pod: Pod, world: World): ReadonlySet<string> {
  const texts = containersOf(pod).flatMap((view) => [
    ...wordsOf(view.spec),
    ...(view.spec.readinessProbe?.exec?.command ?? []),
    ...lastOutput(pod, view, world),
  ]);
  const { namespace, name, uid } = pod.metadata;
  const probes = world.events('Pod', namespace, name, uid).filter((event) => event.reason === 'Unhealthy');
  return new Set([...texts, ...probes.map(({ message }) => message)].flatMap((text) => text.split(/[^\w-]+/)));
}

const targetPortsOf = ({ spec }: Service) =>
  (spec.ports ?? []).flatMap(({ port, targetPort = port, protocol }) =>
    typeof targetPort === 'number' ? [{ port: targetPort, protocol }] : [],
  );

/**
 * The pods that this pod probably connects to: the other members of its StatefulSet, and those behind Services that it
 * mentions.
 */
function destinationsOf(pod: Pod, mentions: ReadonlySet<string>, world: World) {
  const set = setOf(pod, world);
  const services = world.observed.services.filter(({ metadata }) => metadata.namespace === pod.metadata.namespace);
  const members = set === undefined ? [] : setFacts(set, world).members;
  // Check just one peer, as a sample. If that peer has no pod yet, assume that it will have the same labels as `pod`.
  const peer = members
    .filter((member) => member.pod !== pod)
    .map((member) => ({ name: member.name, pod: member.pod }))[0];
  const governing = services.filter(({ metadata }) => metadata.name === set?.spec.serviceName);
  const peers =
    peer === undefined
      ? []
      : [
          {
            name: peer.name,
            to: peer.pod === null ? { ...endpointOf(pod), ip: undefined } : endpointOf(peer.pod),
            ports: governing.flatMap(targetPortsOf),
          },
        ];
  const backends = services
    .filter((service) => mentions.has(service.metadata.name ?? '') && !governing.includes(service))
    .flatMap((service) =>
      selectedBy(service, world)
        .filter((other) => other !== pod && other.spec.hostNetwork !== true)
        .slice(0, 1)
        .map((other) => ({ name: other.metadata.name ?? '', to: endpointOf(other), ports: targetPortsOf(service) })),
    );
  return [...peers, ...backends];
}

/**
 * Finds a destination that NetworkPolicies keep the pod from reaching. A destination counts if all its ports are
 * denied, or if a denied port appears in the pod's configuration or output. This avoids blaming a port that the pod
 * does not use, such as a metrics port.
 */
function deniedDestination(pod: Pod, world: World) {
  const policies = world.observed.networkPolicies;
  const mentions = mentionsOf(pod, world);
  for (const { name, to, ports } of destinationsOf(pod, mentions, world)) {
    const declared = to.containers
      .flatMap((container) => container.ports ?? [])
      .map(({ containerPort, protocol }) => ({ port: containerPort, protocol }));
    const candidates = ports.length + declared.length === 0 ? [undefined] : [...ports, ...declared];
    const denied = candidates
      .map((port) => ({ port: port?.port, denials: deniedConnection(policies, endpointOf(pod), to, port) }))
      .filter(({ denials }) => denials.length > 0);
    const hit =
      denied.find(({ port }) => mentions.has(String(port))) ??
      (denied.length === candidates.length ? denied[0] : undefined);
    if (hit !== undefined) return { destination: name, ...hit };
  }
  return undefined;
}

/** A NetworkPolicy denies a connection that a failing pod probably needs: to a peer, to a Service it mentions, or to DNS. */
export const networkPolicy = cause({
  id: 'network-policy',
  kind: 'Pod',
  suspect: true,
  applies(pod, world) {
    const hasRun = containersOf(pod).some(
      ({ status }) => status?.state?.running !== undefined || (status && lastExit(status)) != null,
    );
    if (world.observed.networkPolicies.length === 0 || pod.spec.hostNetwork === true || !hasRun) return null;
    if (isReady(pod) || isTerminating(pod) || nodeLost(pod, world)) return null;
    const connection = deniedDestination(pod, world);
    const dns = deniedDns(world.observed.networkPolicies, endpointOf(pod));
    const denials = [...(connection?.denials ?? []), ...(dns === null ? [] : [dns])];
    if (denials.length === 0) return null;
    const policies = [...new Set(denials.flatMap((denial) => denial.policies))];
    const directions = [...new Set(denials.map(({ direction }) => direction))];
    return {
      severity: 'follows',
      says: reason(
        'NetworkPolicyDenies',
        { policies, directions, destination: connection?.destination, port: connection?.port, dns: dns !== null },
        (p) => {
          const traffic = [
            ...(p.destination === undefined
              ? []
              : [`connections to ${p.destination}${p.port === undefined ? '' : ` on port ${p.port}`}`]),
            ...(p.dns ? ['DNS lookups'] : []),
          ];
          return `possible cause: ${plural(p.policies, 'NetworkPolicy', 'NetworkPolicies')} ${listed(p.policies)} ${plural(p.policies, 'denies', 'deny')} this pod's ${listed(traffic)} (${p.directions.join(', ')})`;
        },
      ),
      rule: {
        text: 'Once a NetworkPolicy selects a pod, only traffic that some policy allows gets through. That includes traffic between members of the same workload, and DNS.',
        source: 'NetworkPolicy spec.ingress, spec.egress',
      },
      ways: [
        fix(
          'add a rule that allows this traffic',
          kubectl(pod.metadata.namespace, 'edit', 'networkpolicy', policies[0]!),
        ),
      ],
    };
  },
});
