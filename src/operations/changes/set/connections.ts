// Finds the connections to the members that a new manifest would break: by Service, NetworkPolicy or DNS name.
import { controllerOf } from '../../../client/meta.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { LabelSelector, Labels } from '../../../schema/selectors.ts';
import { deniedConnection, deniedDns, type Endpoint } from '../../base/facts/network-policies.ts';
import { selects } from '../../base/facts/selects.ts';
import { listed } from '../../base/text.ts';
import { nameOf } from '../../workload/objects.ts';

/** A member's pod as it is, and as it will be once it has been relabelled or restarted. */
export interface Transition {
  readonly name: string;
  readonly before: Endpoint;
  readonly after: Endpoint;
}

const portsOf = ({ containers }: Endpoint) => containers.flatMap(({ ports = [] }) => ports);

/** Whether a Service port stops reaching a pod. A port that is merely no longer declared may still be open. */
function losesPort(target: number | string, { before, after }: Transition): boolean {
  const [had, gets] = [portsOf(before), portsOf(after)];
  const isTarget = ({ name, containerPort }: (typeof had)[number]): boolean => [name, containerPort].includes(target);
  const port = had.find(isTarget);
  if (port === undefined || gets.some(isTarget)) return false;
  return typeof target === 'string' || gets.some(({ name }) => name === port.name);
}

/** Describes each Service that would lose a member. Those of a DataPolicy are skipped, because it updates them. */
export function brokenServices(services: readonly KubeObject[], members: readonly Transition[]): readonly string[] {
  return services.flatMap((service) => {
    const { selector: matchLabels = {}, ports = [] } = service.spec;
    if (Object.keys(matchLabels).length === 0 || controllerOf(service)?.kind === 'DataPolicy') return [];
    const name = nameOf(service);
    const selected = members.filter(({ before }) => selects({ matchLabels }, before.labels));
    if (selected.some(({ after }) => !selects({ matchLabels }, after.labels)))
      return [`Service ${name} does not select the new labels, and would lose its endpoints`];
    const lost = (ports as readonly { port: number; targetPort?: number | string }[])
      .map(({ port, targetPort = port }) => targetPort)
      .find((target) => selected.some((member) => losesPort(target, member)));
    return lost === undefined ? [] : [`Service ${name} targets port ${lost}, which the new pods lack`];
  });
}

/** One client for each peer that an ingress rule names. It represents clients that do not run now, or run elsewhere. */
function namedClients(policies: readonly KubeObject[], namespace: string): readonly Endpoint[] {
  type Peer = { readonly podSelector?: LabelSelector; readonly namespaceSelector?: LabelSelector };
  const rules: readonly { from?: readonly Peer[] }[] = policies.flatMap(({ spec }) => spec.ingress ?? []);
  const anyone: Peer = { namespaceSelector: {} };
  return rules
    .flatMap(({ from }) => (from?.length ? from : [anyone]))
    .map(({ podSelector, namespaceSelector }) => ({
      namespace: namespaceSelector
        ? (namespaceSelector.matchLabels?.['kubernetes.io/metadata.name'] ?? '*')
        : namespace,
      labels: podSelector?.matchLabels as Labels | undefined,
      containers: [],
    }));
}

/** Describes a connection that the NetworkPolicies allow now, and would deny afterwards. `others` are the other pods. */
export function whyIsolated(
  policies: readonly KubeObject[],
  members: readonly Transition[],
  others: readonly Omit<Transition, 'after'>[],
  leaving: readonly Omit<Transition, 'after'>[] = [],
): string | undefined {
  const namespace = members[0]?.before.namespace ?? '';
  const named = namedClients(policies, namespace)
    .filter(
      (each) => each.namespace !== namespace || ![...members, ...leaving].some(({ before }) => isLike(each, before)),
    )
    .map((before) => ({ name: 'its clients', before }));
  const peers = [...members, ...[...others, ...named].map((each) => ({ ...each, after: each.before }))];
  const newlyDenying = (from: Transition, to: Transition): readonly string[] =>
    [undefined, ...portsOf(to.before).map(({ containerPort: port = 0, protocol }) => ({ port, protocol }))]
      .filter((port) => deniedConnection(policies, from.before, to.before, port).length === 0)
      .filter((port) => port === undefined || portsOf(to.after).some((each) => each.containerPort === port.port))
      .flatMap((port) => deniedConnection(policies, from.after, to.after, port).flatMap((each) => each.policies));
  for (const member of members) {
    const cutOff = (peer: string, names: readonly string[]): string =>
      `with its new labels or ports, ${member.name} would be cut off from ${peer} by NetworkPolicy ${listed([...new Set(names)])}`;
    const dns = deniedDns(policies, member.before) === null ? deniedDns(policies, member.after) : null;
    if (dns !== null) return cutOff('DNS', dns.policies);
    for (const peer of peers.filter((each) => each !== member)) {
      const names = newlyDenying(peer, member);
      if (names.length > 0) return cutOff(peer.name, names);
    }
  }
  return undefined;
}

/** Whether a rule's peer describes the members themselves, which are checked with their new labels. */
const isLike = ({ labels = {} }: Endpoint, member: Endpoint): boolean =>
  Object.keys(labels).length > 0 && selects({ matchLabels: labels }, member.labels);

/**
 * Matches a member's DNS name under a governing Service, such as `db-0.db`. The pod's name or ordinal may be a variable,
 * as in `$(POD_NAME).db` or `db-$i.db`.
 */
export function memberNamePattern(set: string, service: string): RegExp {
  const variable = String.raw`\$(?:\w+|\{\w+\}|\(\w+\))`;
  const pod = String.raw`(?<![\w-])${set.replaceAll('.', '\\.')}-(?:\d+|${variable})|${variable}(?:-\d+)?`;
  return new RegExp(String.raw`(?:${pod})\.${service}(?![\w-])`);
}
