import {
  letsThrough,
  type PodTraffic,
  type TrafficPeer,
  type TrafficPort,
  type TrafficRule,
} from '../../api/shared/pod-traffic.ts';
import type { KubeObject } from '../../schema/object.ts';
import { type Labels, labelSelectorMatcher } from '../../schema/selectors.ts';

/** The pod fields that network policies depend on. */
export interface PolicyPod {
  readonly uid: string;
  readonly namespace: string;
  readonly labels: Labels;
  readonly address: string;
  /** The named container ports. */
  readonly ports: readonly { readonly name: string; readonly protocol: string; readonly port: number }[];
}

interface PolicyWorld {
  readonly policies: readonly KubeObject[];
  /** Pods that have their own IP. */
  readonly pods: readonly PolicyPod[];
  /** Namespace labels, by namespace name. */
  readonly namespaces: ReadonlyMap<string, Labels>;
  /** The address of cluster DNS. */
  readonly dns?: string | undefined;
}

// biome-ignore lint/suspicious/noExplicitAny: a policy's parts as stored
type Part = any;

const ALL_PORTS = { first: 0, last: 65_535 };

/**
 * Computes the allowed traffic for each pod that a policy selects, by UID (networking.k8s.io/v1). A pod is isolated in
 * a direction as soon as a policy of that type selects it. Policies are additive.
 */
export function decideTraffic({ policies, pods, namespaces, dns }: PolicyWorld): Map<string, PodTraffic> {
  const decided = new Map<string, { ingress: TrafficRule[] | null; egress: TrafficRule[] | null }>();
  for (const { metadata, spec } of policies) {
    const { namespace = '' } = metadata;
    const selector = labelSelectorMatcher(spec.podSelector ?? {});
    const selected = pods.filter((pod) => pod.namespace === namespace && selector.matches(pod.labels));
    if (selected.length === 0) continue;
    const types: readonly string[] = spec.policyTypes ?? ['Ingress', ...(spec.egress?.length > 0 ? ['Egress'] : [])];
    const peersOf = (peers: readonly Part[] = []): Peers => findPeers(peers, namespace, pods, namespaces);
    const toDns = (rule: Part): TrafficRule[] => (dns === undefined ? [] : dnsRules(rule, namespace, dns, namespaces));
    const ingress = types.includes('Ingress')
      ? (spec.ingress ?? []).map((rule: Part) => ingressRule(rule, peersOf))
      : null;
    const egress = types.includes('Egress')
      ? (spec.egress ?? []).flatMap((rule: Part) => [...egressRules(rule, peersOf, pods), ...toDns(rule)])
      : null;
    for (const pod of selected) {
      const before = decided.get(pod.uid) ?? { ingress: null, egress: null };
      decided.set(pod.uid, {
        ingress: added(before.ingress, ingress?.flatMap((rule: IngressRule) => rule(pod)) ?? null),
        egress: added(before.egress, egress),
      });
    }
  }
  return decided;
}

const added = (before: TrafficRule[] | null, more: TrafficRule[] | null): TrafficRule[] | null =>
  more === null ? before : [...(before ?? []), ...more];

/** The pods and IP blocks that a rule's `from` or `to` selects. Null means that the rule matches all peers. */
type Peers = { readonly pods: readonly PolicyPod[]; readonly blocks: readonly TrafficPeer[] } | null;

const peerOf = ({ address }: PolicyPod): TrafficPeer => ({ cidr: `${address}/32`, except: [] });
const allOf = (peers: Peers): readonly TrafficPeer[] | null =>
  peers === null ? null : [...peers.pods.map(peerOf), ...peers.blocks];

function findPeers(
  peers: readonly Part[],
  namespace: string,
  pods: readonly PolicyPod[],
  namespaces: PolicyWorld['namespaces'],
): Peers {
  if (peers.length === 0) return null;
  const blocks: TrafficPeer[] = [];
  const found = new Set<PolicyPod>();
  for (const { ipBlock, podSelector, namespaceSelector } of peers) {
    if (ipBlock !== undefined) {
      blocks.push({ cidr: ipBlock.cidr, except: ipBlock.except ?? [] });
      continue;
    }
    const labels = labelSelectorMatcher(podSelector ?? {});
    const where = namespaceSelector === undefined ? null : labelSelectorMatcher(namespaceSelector);
    for (const pod of pods) {
      const inside = where === null ? pod.namespace === namespace : where.matches(namespaces.get(pod.namespace));
      if (inside && labels.matches(pod.labels)) found.add(pod);
    }
  }
  return { pods: [...found], blocks };
}

/** Resolves a policy port against a pod. Returns null for a named port that the pod does not have. */
function portOn(pod: PolicyPod | null, { protocol = 'TCP', port, endPort }: Part): TrafficPort | null {
  if (port === undefined) return { protocol, ...ALL_PORTS };
  if (typeof port === 'number') return { protocol, first: port, last: endPort ?? port };
  const named = pod?.ports.find((one) => one.name === port && one.protocol === protocol);
  return named === undefined ? null : { protocol, first: named.port, last: named.port };
}

const portsOn = (pod: PolicyPod | null, ports: readonly Part[]): TrafficPort[] =>
  ports.map((port) => portOn(pod, port)).filter((port) => port !== null);

type IngressRule = (pod: PolicyPod) => TrafficRule[];

/** Builds an ingress rule. A named port is looked up in the pod that the policy applies to. */
function ingressRule({ from, ports = [] }: Part, peersOf: (peers: readonly Part[]) => Peers): IngressRule {
  const peers = allOf(peersOf(from));
  return (pod) => {
    if (ports.length === 0) return [{ peers, ports: null }];
    const found = portsOn(pod, ports);
    return found.length === 0 ? [] : [{ peers, ports: found }];
  };
}

/**
 * Builds the traffic rules for one egress rule. A named port is looked up in each destination pod, and so never matches
 * an `ipBlock`.
 */
function egressRules(
  { to, ports = [] }: Part,
  peersOf: (peers: readonly Part[]) => Peers,
  pods: readonly PolicyPod[],
): TrafficRule[] {
  const peers = peersOf(to);
  if (ports.length === 0) return [{ peers: allOf(peers), ports: null }];
  const [named, numbered] = [true, false].map((name) =>
    ports.filter(({ port }: Part) => (typeof port === 'string') === name),
  );
  const rules: TrafficRule[] = [];
  if (numbered!.length > 0) rules.push({ peers: allOf(peers), ports: portsOn(null, numbered!) });
  if (named!.length === 0) return rules;
  const bySameNumbers = new Map<string, { peers: TrafficPeer[]; ports: TrafficPort[] }>();
  for (const pod of peers?.pods ?? pods) {
    const found = portsOn(pod, named!);
    if (found.length === 0) continue;
    const key = found.map(({ protocol, first }) => `${protocol} ${first}`).join();
    const same = bySameNumbers.get(key);
    if (same === undefined) bySameNumbers.set(key, { peers: [peerOf(pod)], ports: found });
    else same.peers.push(peerOf(pod));
  }
  return [...rules, ...bySameNumbers.values()];
}

/**
 * Returns the traffic to cluster DNS that an egress rule allows. Cluster DNS is not a pod here, so the rule is matched
 * against an imaginary CoreDNS pod (`k8s-app: kube-dns` in kube-system). Only port 53 is opened. Opening other ports
 * would expose the host, which has the same address as cluster DNS.
 */
function dnsRules(
  rule: Part,
  namespace: string,
  address: string,
  namespaces: PolicyWorld['namespaces'],
): TrafficRule[] {
  const ports = [
    { name: 'dns', protocol: 'UDP', port: 53 },
    { name: 'dns-tcp', protocol: 'TCP', port: 53 },
  ];
  const server: PolicyPod = { uid: '', namespace: 'kube-system', labels: { 'k8s-app': 'kube-dns' }, address, ports };
  const rules = egressRules(rule, (peers = []) => findPeers(peers, namespace, [server], namespaces), [server]);
  const open = ports
    .filter((port) => letsThrough(rules, address, port))
    .map(({ protocol, port }) => ({ protocol, first: port, last: port }));
  return open.length === 0 ? [] : [{ peers: [peerOf(server)], ports: open }];
}
