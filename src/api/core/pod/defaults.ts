import type { Draft } from '../../../schema/kind.ts';
import { sortKeys } from '../../shared/data.ts';
import type { Json } from '../../shared/json.ts';
import { defaultPodSpec } from '../../shared/pod-defaults.ts';
import { aggregateResources, isPodResource } from '../../shared/pod-resources.ts';

/** Defaults each missing request to the corresponding limit. */
function defaultRequests(containers: readonly Json[] | undefined | null): void {
  for (const container of containers ?? []) {
    const limits = container.resources?.limits;
    for (const name in limits) {
      container.resources.requests ??= {};
      container.resources.requests[name] ??= limits[name];
    }
  }
}

function hostPorts(containers: readonly Json[] | undefined | null): void {
  for (const container of containers ?? []) {
    for (const port of container.ports ?? []) if (port.containerPort) port.hostPort ??= port.containerPort;
  }
}

/**
 * Fills in missing pod-level requests if pod-level limits are set. Each request defaults to the containers' total, or
 * to the pod's limit if no container requests the resource.
 */
function defaultPodResources(spec: Json): void {
  const { resources } = spec;
  if (resources.limits === undefined && resources.requests === undefined) return;
  for (const [name, total] of Object.entries(aggregateResources(spec, 'limits'))) {
    if (!name.startsWith('hugepages-') || resources.requests?.[name] !== undefined) continue;
    resources.limits = sortKeys({ [name]: total, ...resources.limits });
  }
  if (resources.limits === undefined) return;
  const { cpu, memory } = aggregateResources(spec, 'requests');
  const wanted: Json = { ...resources.limits, ...(cpu && { cpu }), ...(memory && { memory }) };
  for (const name in wanted) {
    if (!isPodResource(name)) continue;
    resources.requests ??= {};
    resources.requests[name] ??= wanted[name];
  }
}

/** Keeps `podIP` equal to the first of `podIPs`. If they differ, `podIP` wins, because old kubelets set only that field. */
function alignPodIps(status: Json): void {
  const first: string | undefined = status.podIPs?.[0]?.ip;
  if (status.podIP === first) return;
  if (status.podIP) status.podIPs = [{ ip: status.podIP }];
  else if (first) status.podIP = first;
}

/** Applies the defaults that pods share with pod templates, and then the pod-only defaults. */
export function defaultPod(draft: Draft): void {
  draft.spec ??= {};
  const spec = draft.spec;
  defaultPodSpec(spec);
  spec.enableServiceLinks ??= true;
  if (spec.hostNetwork === true) {
    hostPorts(spec.containers);
    hostPorts(spec.initContainers);
  }
  defaultRequests(spec.containers);
  if (spec.initContainers !== undefined) defaultRequests(spec.initContainers);
  if (spec.resources !== undefined) defaultPodResources(spec);
  if (draft.status !== undefined) alignPodIps(draft.status);
}
