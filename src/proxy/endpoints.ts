import type { KubeObject } from '../schema/object.ts';

/** One endpoint of one Service port. */
export interface Endpoint {
  readonly address: string;
  readonly port: number;
  /** The endpoint's node, or null if the EndpointSlice names none. */
  readonly node: string | null;
  readonly ready: boolean;
  /** True if the endpoint is terminating but still serving. Such endpoints are used only if no endpoint is ready. */
  readonly draining: boolean;
  /** Topology hints, or null if there are none. */
  readonly forZones: readonly string[] | null;
  readonly forNodes: readonly string[] | null;
}

interface SliceEndpoint {
  readonly addresses?: readonly string[];
  readonly conditions?: { readonly ready?: boolean; readonly serving?: boolean; readonly terminating?: boolean };
  readonly nodeName?: string;
  readonly hints?: { readonly forZones?: readonly { name: string }[]; readonly forNodes?: readonly { name: string }[] };
}

interface SlicePort {
  readonly name?: string;
  readonly protocol?: string;
  readonly port?: number;
}

const names = (hints: readonly { readonly name: string }[] | undefined): readonly string[] | null =>
  hints === undefined || hints.length === 0 ? null : hints.map(({ name }) => name);

/**
 * Converts an EndpointSlice entry to an `Endpoint`. Unset conditions default as in discovery.k8s.io/v1: ready is true,
 * serving equals ready, and terminating is false.
 */
function endpointOf(from: SliceEndpoint, port: number): Endpoint {
  const { ready = true, terminating = false, serving = ready } = from.conditions ?? {};
  return {
    address: from.addresses?.[0] ?? '',
    port,
    node: from.nodeName ?? null,
    ready,
    draining: serving && terminating,
    forZones: names(from.hints?.forZones),
    forNodes: names(from.hints?.forNodes),
  };
}

/**
 * Collects the distinct endpoints of a Service port from its EndpointSlices. Ports are matched by name and protocol.
 * Endpoints on simulated nodes are unreachable, so they are skipped. `here` returns true for nodes that run real pods.
 */
export function endpointsOf(
  wanted: { readonly name: string; readonly protocol: string },
  slices: Iterable<KubeObject>,
  here: (node: string) => boolean,
): readonly Endpoint[] {
  const found = new Map<string, Endpoint>();
  for (const slice of slices) {
    if (slice.addressType !== 'IPv4') continue;
    for (const { name = '', protocol = 'TCP', port } of (slice.ports ?? []) as readonly SlicePort[]) {
      if (name !== wanted.name || protocol !== wanted.protocol || port === undefined) continue;
      for (const each of (slice.endpoints ?? []) as readonly SliceEndpoint[]) {
        const endpoint = endpointOf(each, port);
        if (endpoint.address === '' || (endpoint.node !== null && !here(endpoint.node))) continue;
        const key = `${endpoint.address}:${port}`;
        // An endpoint that moves to another EndpointSlice briefly appears in both slices. Prefer the ready copy, which
        // is the newer of the two.
        if (found.get(key)?.ready !== true) found.set(key, endpoint);
      }
    }
  }
  return [...found.values()];
}
