import { cidrContains, parseCidr, parseIp } from '../../../base/ip.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type LabelSelector, type Labels, labelSelectorMatcher } from '../../../schema/selectors.ts';
import type { Container } from '../observed.ts';

/** One end of a connection: a pod, or the pod that a template describes. */
export interface Endpoint {
  readonly namespace: string;
  readonly labels: Labels | undefined;
  /** The pod's containers, which are needed to resolve named ports. */
  readonly containers: readonly Pick<Container, 'ports'>[];
  /** The pod's IP address. If it is unknown, every ipBlock is assumed to match the pod. */
  readonly ip?: string | undefined;
}

interface Port {
  readonly port: number;
  readonly protocol?: string | undefined;
}

type Direction = 'Ingress' | 'Egress';

/** The policies that isolate one end of a connection. None of their rules allows the connection. */
interface Denial {
  readonly direction: Direction;
  readonly policies: readonly string[];
}

interface Peer {
  readonly podSelector?: LabelSelector;
  readonly namespaceSelector?: LabelSelector;
  readonly ipBlock?: { readonly cidr: string; readonly except?: readonly string[] };
}

interface PolicyPort {
  readonly protocol?: string;
  readonly port?: number | string;
  readonly endPort?: number;
}

interface PolicyRule {
  readonly from?: readonly Peer[];
  readonly to?: readonly Peer[];
  readonly ports?: readonly PolicyPort[];
}

interface PolicySpec {
  readonly podSelector?: LabelSelector;
  readonly policyTypes?: readonly string[];
  readonly ingress?: readonly PolicyRule[];
  readonly egress?: readonly PolicyRule[];
}

const NAMESPACE_NAME = 'kubernetes.io/metadata.name';

const specOf = (policy: KubeObject): PolicySpec => policy.spec ?? {};

function isolates(policy: KubeObject, pod: Endpoint, direction: Direction): boolean {
  const { podSelector, policyTypes = [], egress } = specOf(policy);
  const types = policyTypes.length > 0 ? policyTypes : ['Ingress', ...(egress?.length ? ['Egress'] : [])];
  return (
    (policy.metadata.namespace ?? '') === pod.namespace &&
    types.includes(direction) &&
    labelSelectorMatcher(podSelector ?? {}).matches(pod.labels)
  );
}

/**
 * Whether a selector may match a namespace. The namespace's labels are unknown here, except for
 * `kubernetes.io/metadata.name`, so requirements on other labels are assumed to hold.
 */
function mayMatchNamespace({ matchLabels, matchExpressions }: LabelSelector, namespace: string): boolean {
  const name = matchLabels?.[NAMESPACE_NAME];
  return labelSelectorMatcher({
    matchLabels: name === undefined ? {} : { [NAMESPACE_NAME]: name },
    matchExpressions: (matchExpressions ?? []).filter(({ key }) => key === NAMESPACE_NAME),
  }).matches({ [NAMESPACE_NAME]: namespace });
}

function mayMatchPeer({ ipBlock, namespaceSelector, podSelector }: Peer, home: string, pod: Endpoint): boolean {
  if (ipBlock != null) {
    const ip = parseIp(pod.ip ?? '');
    if (ip === null) return true;
    const contains = (text: string): boolean => {
      const cidr = parseCidr(text);
      return cidr !== null && cidrContains(cidr, ip);
    };
    return contains(ipBlock.cidr) && !ipBlock.except?.some(contains);
  }
  const inScope =
    namespaceSelector == null ? pod.namespace === home : mayMatchNamespace(namespaceSelector, pod.namespace);
  return inScope && labelSelectorMatcher(podSelector ?? {}).matches(pod.labels);
}

/** Whether a port of a NetworkPolicy rule matches `wanted`. If `wanted` is undefined, every port matches. */
function matchesPort({ protocol = 'TCP', port, endPort }: PolicyPort, wanted: Port | undefined, to: Endpoint): boolean {
  if (wanted === undefined) return true;
  if (protocol !== (wanted.protocol ?? 'TCP')) return false;
  if (port == null) return true;
  if (typeof port === 'number') return port <= wanted.port && wanted.port <= (endPort ?? port);
  return to.containers.some(({ ports }) =>
    ports?.some(({ name, containerPort }) => name === port && containerPort === wanted.port),
  );
}

const anyOrSome = <T>(items: readonly T[] | undefined, matches: (item: T) => boolean): boolean =>
  !items?.length || items.some(matches);

function denial(
  policies: readonly KubeObject[],
  pod: Endpoint,
  direction: Direction,
  allows: (rule: PolicyRule) => boolean,
): Denial | null {
  const isolating = policies.filter((policy) => isolates(policy, pod, direction));
  const rules = isolating.flatMap((policy) => specOf(policy)[direction === 'Ingress' ? 'ingress' : 'egress'] ?? []);
  if (isolating.length === 0 || rules.some(allows)) return null;
  return { direction, policies: isolating.map(({ metadata }) => metadata.name ?? '') };
}

/**
 * Returns the NetworkPolicies that certainly deny a connection, egress first. A rule that depends on an unknown address
 * or namespace label is assumed to allow the connection. If `port` is omitted, the connection counts as denied only if
 * every port is denied.
 */
export function deniedConnection(
  policies: readonly KubeObject[],
  from: Endpoint,
  to: Endpoint,
  port?: Port,
): readonly Denial[] {
  const portAllowed = ({ ports }: PolicyRule): boolean => anyOrSome(ports, (each) => matchesPort(each, port, to));
  const egress = (rule: PolicyRule): boolean =>
    portAllowed(rule) && anyOrSome(rule.to, (peer) => mayMatchPeer(peer, from.namespace, to));
  const ingress = (rule: PolicyRule): boolean =>
    portAllowed(rule) && anyOrSome(rule.from, (peer) => mayMatchPeer(peer, to.namespace, from));
  return [denial(policies, from, 'Egress', egress), denial(policies, to, 'Ingress', ingress)].filter(
    (each) => each !== null,
  );
}

/** The standard DNS port, and port 5353, on which OpenShift's DNS pods listen behind their Service. */
const DNS_PORTS: readonly number[] = [53, 5353];

/**
 * The NetworkPolicies that keep a pod from cluster DNS. Clusters differ in where the resolver runs, so any rule that
 * allows a DNS port over UDP to something outside the pod's namespace counts as allowing DNS.
 */
export function deniedDns(policies: readonly KubeObject[], from: Endpoint): Denial | null {
  const isDnsPort = (each: PolicyPort): boolean =>
    (typeof each.port === 'string' && each.protocol === 'UDP') ||
    DNS_PORTS.some((port) => matchesPort(each, { port, protocol: 'UDP' }, from));
  const isElsewhere = ({ ipBlock, namespaceSelector }: Peer): boolean =>
    ipBlock != null ||
    from.namespace === 'kube-system' ||
    (namespaceSelector != null && namespaceSelector.matchLabels?.[NAMESPACE_NAME] !== from.namespace);
  return denial(policies, from, 'Egress', ({ ports, to }) => anyOrSome(ports, isDnsPort) && anyOrSome(to, isElsewhere));
}
