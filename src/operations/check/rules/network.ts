import { kubectl } from '../../base/commands.ts';
import { deniedConnection, deniedDns, type Endpoint } from '../../base/facts/network-policies.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { fix } from '../../base/finding.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { listed } from '../../base/text.ts';
import { partnersOf } from '../../databases/roles.ts';
import { check } from '../rule.ts';
import { neighbors, type Target } from '../target.ts';

/** Describes the StatefulSet's pod at `index`, including the labels that the controller adds. */
function endpointOf({ metadata, spec }: StatefulSet, index: number): Endpoint {
  const ordinal = (spec.ordinals?.start ?? 0) + index;
  return {
    namespace: metadata.namespace ?? '',
    labels: {
      ...spec.template.metadata?.labels,
      'statefulset.kubernetes.io/pod-name': `${metadata.name}-${ordinal}`,
      'apps.kubernetes.io/pod-index': String(ordinal),
    },
    containers: spec.template.spec.containers,
  };
}

/**
 * Finds the NetworkPolicies that block connections between the members. It first looks for a block on all ports, and
 * then tries each of the database's peer ports.
 */
function peerDenial(target: Target) {
  const { set, world, replicas, database } = target;
  const policies = neighbors(target, 'NetworkPolicy');
  const peers = [
    ...(replicas > 1 ? [endpointOf(set, 1)] : []),
    ...partnersOf(set, world).map((other) => endpointOf(other, 0)),
  ];
  for (const port of [undefined, ...(database?.peerPorts ?? [])])
    for (const peer of peers) {
      const denials = deniedConnection(policies, peer, endpointOf(set, 0), port === undefined ? undefined : { port });
      // Report only if both directions are blocked. Replication between StatefulSets may need just one direction.
      const reverse = deniedConnection(policies, endpointOf(set, 0), peer, port === undefined ? undefined : { port });
      if (denials.length > 0 && reverse.length > 0)
        return { policies: [...new Set(denials.flatMap((denial) => denial.policies))], port };
    }
  return undefined;
}

const policiesText = (names: readonly string[]): string =>
  names.length === 1 ? `NetworkPolicy ${names[0]} blocks` : `NetworkPolicies ${listed(names)} block`;

const editPolicy = ({ namespace }: Target, does: string, [name = '']: readonly string[]) =>
  fix(does, kubectl(namespace, 'edit', 'networkpolicy', name));

export const networkPolicyBlocks = check({
  id: 'network-policy-blocks',
  severity: 'warning',
  summary: 'A NetworkPolicy blocks traffic between the members, or their DNS lookups',
  rule: {
    text: 'Once a NetworkPolicy selects a pod, only traffic that some policy allows gets through. That includes traffic between replicas and to cluster DNS.',
    source: 'kubernetes.io/docs/concepts/services-networking/network-policies',
  },
  find(target) {
    const { set, spec, database, world, main, replicas } = target;
    if (spec.hostNetwork || replicas === 0) return null;
    const dns = deniedDns(neighbors(target, 'NetworkPolicy'), endpointOf(set, 0))?.policies;
    const dnsWays =
      dns === undefined ? [] : [editPolicy(target, 'allow egress to cluster DNS on port 53, UDP and TCP', dns)];
    const peers = peerDenial(target);
    if (peers === undefined) {
      if (dns === undefined) return null;
      return {
        // This is only a risk, because DNS is often allowed by a namespace-wide NetworkPolicy that is installed
        // separately.
        severity: 'risk',
        says: reason(
          'NetworkPolicyBlocksDns',
          { policies: dns },
          (p) => `${policiesText(p.policies)} DNS lookups from the pods, and no policy that was checked allows them`,
        ),
        ways: dnsWays,
      };
    }
    const { policies, port } = peers;
    const needsPeers = database !== null && (database.votes || database.hasLeader || database.peerPorts !== undefined);
    const usesPort = port === undefined || main.ports?.some(({ containerPort }) => containerPort === port);
    // Lower the severity if all pods are Ready, because the traffic then seems to get through. That can happen if the
    // network plugin ignores NetworkPolicies, or if a plugin-specific policy allows the traffic.
    const seemsToWork = !world.observed.written && setFacts(set, world).ready === replicas;
    return {
      severity: needsPeers && usesPort && !seemsToWork ? 'warning' : 'risk',
      says: reason(
        'NetworkPolicyBlocksPeers',
        { policies, port, blocksDns: dns !== undefined },
        (p) =>
          `${policiesText(p.policies)} connections between the members${p.port === undefined ? '' : ` on port ${p.port}`}, and no policy that was checked allows them${p.blocksDns ? '; DNS is blocked too' : ''}`,
      ),
      ways: [
        editPolicy(
          target,
          `allow traffic between pods with the labels ${JSON.stringify(set.spec.selector?.matchLabels ?? {})}`,
          policies,
        ),
        ...dnsWays,
      ],
    };
  },
});
