import type { Random } from '../base/random.ts';
import { FILTERS } from './filters/index.ts';
import type { NodeInfo } from './node-info.ts';
import type { PodInfo } from './pod-info.ts';
import { SCORES } from './scores/index.ts';
import type { NodeFilter, Verdict, World } from './types.ts';

export type Decision =
  | { readonly kind: 'node'; readonly node: NodeInfo }
  /**
   * No node fits. The result holds the reasons for each node, and the names of the filters that rejected at least one
   * node.
   */
  | { readonly kind: 'unfit'; readonly verdicts: ReadonlyMap<NodeInfo, Verdict>; readonly plugins: ReadonlySet<string> }
  /** A filter rejected the pod for all nodes. */
  | { readonly kind: 'refused'; readonly message: string; readonly plugins: ReadonlySet<string> }
  | { readonly kind: 'no-nodes' };

export interface Refusal {
  readonly verdict: Verdict;
  readonly plugin: string;
}

interface PreparedFilter {
  readonly name: string;
  readonly judge: NodeFilter;
}

/**
 * Prepares the filters that apply to this pod. If a filter rejects the pod for all nodes, returns that filter's name
 * and message instead.
 */
export function prepareFilters(
  pod: PodInfo,
  world: World,
): readonly PreparedFilter[] | { plugin: string; message: string } {
  const prepared: PreparedFilter[] = [];
  for (const filter of FILTERS) {
    const result = filter.prepare(pod, world);
    if (result === null) continue;
    if (typeof result !== 'function') return { plugin: filter.name, message: result.rejected };
    prepared.push({ name: filter.name, judge: result });
  }
  return prepared;
}

/**
 * Returns how many feasible nodes to find before scoring. A cluster of up to 100 nodes is searched completely. In a
 * larger cluster, the result is a percentage of the nodes, and that percentage falls as the cluster grows
 * (pkg/scheduler/apis/config/v1/default_plugins.go).
 */
function enough(count: number): number {
  if (count < 100) return count;
  return Math.max(100, Math.floor((count * Math.max(5, 50 - Math.floor(count / 125))) / 100));
}

function best(pod: PodInfo, world: World, nodes: readonly NodeInfo[], random: Random): NodeInfo {
  if (nodes.length === 1) return nodes[0]!;
  const totals = new Float64Array(nodes.length);
  for (const score of SCORES) {
    const rate = score.prepare(pod, world, nodes);
    if (rate === null) continue;
    for (let i = 0; i < nodes.length; i++) totals[i]! += rate(nodes[i]!, i) * score.weight;
  }
  let top = totals[0]!;
  for (const total of totals) if (total > top) top = total;
  const tied = nodes.filter((_, i) => totals[i] === top);
  return tied.length === 1 ? tied[0]! : tied[Math.floor(random.float() * tied.length)]!;
}

/**
 * Chooses a node for one pod, without side effects. The search begins at index `start`, so that large clusters are used
 * evenly. `random` breaks ties.
 */
export function decide(pod: PodInfo, world: World, start: number, random: Random): Decision {
  const { nodes } = world;
  if (nodes.length === 0) return { kind: 'no-nodes' };
  const prepared = prepareFilters(pod, world);
  if ('message' in prepared) return { kind: 'refused', message: prepared.message, plugins: new Set([prepared.plugin]) };
  const wanted = enough(nodes.length);
  const fitting: NodeInfo[] = [];
  const refused: NodeInfo[] = [];
  const refusals: Refusal[] = [];
  for (let i = 0; i < nodes.length && fitting.length < wanted; i++) {
    const node = nodes[(start + i) % nodes.length]!;
    const refusal = refusalOf(prepared, node, pod, world);
    if (refusal === null) fitting.push(node);
    else {
      refused.push(node);
      refusals.push(refusal);
    }
  }
  if (fitting.length > 0) return { kind: 'node', node: best(pod, world, fitting, random) };
  return {
    kind: 'unfit',
    verdicts: new Map(refused.map((node, i) => [node, refusals[i]!.verdict])),
    plugins: new Set(refusals.map(({ plugin }) => plugin)),
  };
}

/**
 * Returns why the pod does not fit on the node, or null if it fits. Other pods of equal or higher priority may be
 * nominated to the node, and it is not yet known whether they will end up there. The pod must therefore pass the
 * filters twice: with those pods on the node, and without them.
 */
function refusalOf(prepared: readonly PreparedFilter[], node: NodeInfo, pod: PodInfo, world: World): Refusal | null {
  const expected = world.withNominated(node, pod);
  return (expected === null ? null : firstRefusal(prepared, expected)) ?? firstRefusal(prepared, node);
}

/** Returns the first filter that rejects the node, with its verdict. */
export function firstRefusal(prepared: readonly PreparedFilter[], node: NodeInfo): Refusal | null {
  for (const { name, judge } of prepared) {
    const verdict = judge(node);
    if (verdict !== null) return { verdict, plugin: name };
  }
  return null;
}
