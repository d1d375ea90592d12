import type { Endpoint } from './endpoints.ts';

export type TrafficPolicy = 'Cluster' | 'Local';

/** The node and zone of a client pod. Callers pass null for a client on the host, which counts as being on every node. */
export interface Place {
  readonly node: string;
  readonly zone: string | null;
}

/**
 * Returns the endpoints that a connection may go to, following kube-proxy (KEP-1669, KEP-2433, KEP-3015):
 * - With the `Local` policy, only endpoints on the client's node are considered.
 * - Ready endpoints are preferred. If there are none, terminating endpoints that still serve are used.
 * - Topology hints apply only if every ready endpoint has a hint and at least one hint matches the client.
 */
export function candidates(
  endpoints: readonly Endpoint[],
  policy: TrafficPolicy,
  from: Place | null,
): readonly Endpoint[] {
  if (policy === 'Local') {
    return readyElseDraining(endpoints.filter(({ node }) => node !== null && (from === null || node === from.node)));
  }
  const ready = endpoints.filter((endpoint) => endpoint.ready);
  return ready.length === 0 ? readyElseDraining(endpoints) : near(ready, from);
}

function readyElseDraining(endpoints: readonly Endpoint[]): readonly Endpoint[] {
  const ready = endpoints.filter((endpoint) => endpoint.ready);
  return ready.length > 0 ? ready : endpoints.filter((endpoint) => endpoint.draining);
}

function near(ready: readonly Endpoint[], from: Place | null): readonly Endpoint[] {
  if (from === null) return ready;
  if (ready.every(({ forNodes }) => forNodes !== null)) {
    const same = ready.filter(({ forNodes }) => forNodes!.includes(from.node));
    if (same.length > 0) return same;
  }
  if (from.zone === null || !ready.every(({ forZones }) => forZones !== null)) return ready;
  const same = ready.filter(({ forZones }) => forZones!.includes(from.zone!));
  return same.length > 0 ? same : ready;
}
