import { deepEqual } from '../../base/json.ts';
import type { Draft } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import {
  allocatesNodePorts,
  needsClusterIp,
  needsHealthCheckPort,
  needsNodePort,
  needsTrafficPolicy,
  type ServicePort,
} from './service-types.ts';

/**
 * Applies a Service's v1 defaults (pkg/apis/core/v1/defaults.go). Values that depend on the cluster, such as the
 * cluster IP and node ports, are filled in later by `ServiceAllocator`.
 */
export function defaultService(draft: Draft): void {
  draft.spec ??= {};
  const { spec } = draft;
  if ((spec.sessionAffinity ?? '') === '') spec.sessionAffinity = 'None';
  if (spec.sessionAffinity === 'None') delete spec.sessionAffinityConfig;
  if (spec.sessionAffinity === 'ClientIP') {
    spec.sessionAffinityConfig ??= {};
    spec.sessionAffinityConfig.clientIP ??= {};
    spec.sessionAffinityConfig.clientIP.timeoutSeconds ??= 10800;
  }
  if ((spec.type ?? '') === '') spec.type = 'ClusterIP';
  for (const port of (spec.ports ?? []) as ServicePort[]) {
    if ((port.protocol ?? '') === '') port.protocol = 'TCP';
    if (port.targetPort === undefined || port.targetPort === 0 || port.targetPort === '') port.targetPort = port.port;
  }
  if (needsTrafficPolicy(draft) && (spec.externalTrafficPolicy ?? '') === '') {
    spec.externalTrafficPolicy = 'Cluster';
  }
  if (['ClusterIP', 'NodePort', 'LoadBalancer'].includes(spec.type)) spec.internalTrafficPolicy ??= 'Cluster';
  // An ExternalName Service does not use internalTrafficPolicy, so drop a valid value. Keep an invalid value, so that
  // validation rejects it.
  else if (spec.type === 'ExternalName' && /^(Cluster|Local)$/.test(spec.internalTrafficPolicy))
    delete spec.internalTrafficPolicy;
  if (spec.type !== 'LoadBalancer') return;
  spec.allocateLoadBalancerNodePorts ??= true;
  for (const ingress of draft.status?.loadBalancer?.ingress ?? []) {
    if ((ingress.ip ?? '') !== '') ingress.ipMode ??= 'VIP';
  }
}

function usedNodePorts(ports: readonly ServicePort[]): Set<number> {
  return new Set(ports.map((port) => port.nodePort ?? 0).filter((port) => port !== 0));
}

/**
 * If an update omits cluster IPs or node ports, copies them from the stored Service, so that the Service keeps them. It
 * is safe to call this twice for the same update.
 */
export function carryAllocated(draft: Draft, old: KubeObject): void {
  const { spec } = draft;
  const before = old.spec;
  if (needsClusterIp(old) && needsClusterIp(draft)) {
    spec.clusterIP ||= before.clusterIP;
    if ((spec.clusterIPs ?? []).length === 0) spec.clusterIPs = before.clusterIPs;
  }
  normalizeClusterIps(draft, old);
  if (allocatesNodePorts(old) && allocatesNodePorts(draft)) carryNodePorts(spec.ports ?? [], before.ports ?? []);
  if (needsHealthCheckPort(old) && needsHealthCheckPort(draft) && !spec.healthCheckNodePort) {
    spec.healthCheckNodePort = before.healthCheckNodePort;
  }
  for (const field of ['clusterIP', 'clusterIPs', 'healthCheckNodePort']) {
    if (spec[field] === undefined) delete spec[field];
  }
}

/**
 * Fills in each omitted `nodePort` from the stored `spec.ports` entry of the same name. The stored value is not copied
 * if the update gives that node port to another entry.
 */
function carryNodePorts(ports: ServicePort[], before: readonly ServicePort[]): void {
  const now = usedNodePorts(ports);
  const taken = new Set([...usedNodePorts(before)].filter((port) => now.has(port)));
  const byName = new Map(before.map((port) => [port.name ?? '', port.nodePort ?? 0]));
  for (const port of ports) {
    if ((port.nodePort ?? 0) !== 0) continue;
    const known = byName.get(port.name ?? '') ?? 0;
    if (known === 0 || taken.has(known)) continue;
    port.nodePort = known;
    taken.add(known);
  }
}

/** Keeps `clusterIP` and `clusterIPs[0]` in sync, for clients that set only `clusterIP`. */
export function normalizeClusterIps(draft: Draft, old: KubeObject | null): void {
  const { spec } = draft;
  const list: readonly string[] = spec.clusterIPs ?? [];
  const single: string = spec.clusterIP ?? '';
  const changed = old !== null && single !== (old.spec.clusterIP ?? '') && deepEqual(list, old.spec.clusterIPs ?? []);
  if (single !== '' && (list.length === 0 || changed)) spec.clusterIPs = [single];
  else if (changed) delete spec.clusterIPs;
}

/** On a type change, drops the fields that the new type does not use, unless the update changes them explicitly. */
export function dropUnused(draft: Draft, old: KubeObject): void {
  const { spec } = draft;
  const before = old.spec;
  const drop = (needs: (service: KubeObject) => boolean, ...fields: string[]): void => {
    if (!needs(old) || needs(draft)) return;
    for (const field of fields) if (deepEqual(spec[field], before[field])) delete spec[field];
  };
  drop(needsClusterIp, 'clusterIP', 'clusterIPs', 'ipFamilies', 'ipFamilyPolicy');
  drop(needsHealthCheckPort, 'healthCheckNodePort');
  drop(needsTrafficPolicy, 'externalTrafficPolicy');
  drop((service) => service.spec.type === 'LoadBalancer', 'allocateLoadBalancerNodePorts', 'loadBalancerClass');

  if (!needsNodePort(old) || needsNodePort(draft)) return;
  const ports: ServicePort[] = spec.ports ?? [];
  const known = usedNodePorts(before.ports ?? []);
  if ([...usedNodePorts(ports)].every((port) => known.has(port))) for (const port of ports) delete port.nodePort;
}
