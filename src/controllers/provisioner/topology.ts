import { fnv32 } from '../../base/hash.ts';
import type { Node } from '../framework/objects.ts';
import type { StorageClass, TopologyTerm } from '../framework/volumes.ts';

/** A volume's topology scope, from `parameters.scope` of its StorageClass. */
export type Scope = 'node' | 'zone' | 'cluster';

export interface NodeTerm {
  readonly matchExpressions: readonly {
    readonly key: string;
    readonly operator: 'In';
    readonly values: readonly string[];
  }[];
}

export type Placement =
  /** `terms` is the volume's required node affinity. If empty, every node can access the volume. */
  | { readonly kind: 'placed'; readonly scope: Scope; readonly terms: readonly NodeTerm[] }
  | { readonly kind: 'refused'; readonly why: string };

interface PlacementRequest {
  readonly storageClass: StorageClass;
  /** The scope to use if the StorageClass has no `scope` parameter. */
  readonly defaultScope: Scope;
  readonly claimName: string;
  /** The node that the scheduler selected. Null for Immediate binding. */
  readonly selected: Node | null;
  readonly nodes: readonly Node[];
}

const HOSTNAME = 'kubernetes.io/hostname';
const ZONE = 'topology.kubernetes.io/zone';
const SCOPES: readonly string[] = ['node', 'zone', 'cluster'];

const labelsOf = (node: Node): Readonly<Record<string, string>> => node.metadata.labels ?? {};
const refused = (why: string): Placement => ({ kind: 'refused', why });
const inOne = (key: string, value: string): NodeTerm => ({
  matchExpressions: [{ key, operator: 'In', values: [value] }],
});

function allows(term: TopologyTerm, node: Node): boolean {
  return (term.matchLabelExpressions ?? []).every(({ key, values }) => values.includes(labelsOf(node)[key] ?? ''));
}

/** Converts `allowedTopologies` to node affinity terms. */
function allowedTerms(topologies: readonly TopologyTerm[]): readonly NodeTerm[] {
  return topologies.map(({ matchLabelExpressions = [] }) => ({
    matchExpressions: matchLabelExpressions.map(({ key, values }) => ({ key, operator: 'In', values })),
  }));
}

/**
 * Picks a node or zone for a claim that is bound before its pod is scheduled. A StatefulSet's claims are assigned
 * round-robin by the ordinal in their names. Each pod must run where its volume is, so this also spreads the pods.
 */
function pick<T>(places: readonly T[], claimName: string): T | undefined {
  const ordinal = /^(.*)-(\d{1,9})$/.exec(claimName);
  const start = fnv32(ordinal?.[1] ?? claimName) % Math.max(1, places.length);
  return places[(start + Number(ordinal?.[2] ?? 0)) % Math.max(1, places.length)];
}

/** Decides the topology of a claim's volume. Pure. */
export function placeVolume(request: PlacementRequest): Placement {
  const { storageClass, selected, claimName } = request;
  const scope = storageClass.parameters?.scope ?? request.defaultScope;
  if (!SCOPES.includes(scope)) return refused(`parameter scope must be node, zone or cluster, not "${scope}"`);
  const topologies = storageClass.allowedTopologies ?? [];
  const allowed = (node: Node): boolean => topologies.length === 0 || topologies.some((term) => allows(term, node));
  if (selected !== null && !allowed(selected)) {
    return refused(`node "${selected.metadata.name}" is outside the allowed topologies of the class`);
  }
  if (scope === 'cluster') return { kind: 'placed', scope, terms: allowedTerms(topologies) };
  const key = scope === 'node' ? HOSTNAME : ZONE;
  const candidates = selected === null ? request.nodes.filter(allowed) : [selected];
  if (candidates.length === 0) return refused('no node is within the allowed topologies of the class');
  const values = [...new Set(candidates.map((node) => labelsOf(node)[key] ?? ''))].filter((value) => value !== '');
  const value = pick(values.sort(), claimName);
  // If no candidate node has the topology label `key`, restrict the volume only by the class's allowedTopologies.
  const terms = value === undefined ? allowedTerms(topologies) : [inOne(key, value)];
  return { kind: 'placed', scope: scope === 'node' ? 'node' : 'zone', terms };
}
