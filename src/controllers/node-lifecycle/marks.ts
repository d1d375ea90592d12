import type { Node } from '../framework/objects.ts';

const TTL = 'node.alpha.kubernetes.io/ttl';
/** Each pair is a stable node label and the deprecated beta label that must have the same value. */
const FOLLOWERS: readonly (readonly [from: string, to: string])[] = [
  ['kubernetes.io/os', 'beta.kubernetes.io/os'],
  ['kubernetes.io/arch', 'beta.kubernetes.io/arch'],
];

/** How long kubelets may cache objects, by cluster size. The ranges overlap to prevent flapping at a boundary. */
const STEPS: readonly { readonly from: number; readonly to: number; readonly seconds: number }[] = [
  { from: 0, to: 100, seconds: 0 },
  { from: 90, to: 500, seconds: 15 },
  { from: 450, to: 1000, seconds: 30 },
  { from: 900, to: 2000, seconds: 60 },
  { from: 1800, to: Number.POSITIVE_INFINITY, seconds: 300 },
];

/** Returns the index into STEPS for `count` nodes, given the current index `step`. */
export function ttlStep(step: number, count: number): number {
  let next = step;
  while (count > STEPS[next]!.to) next++;
  while (count < STEPS[next]!.from) next--;
  return next;
}

/**
 * Returns a merge patch that adds a Node's beta labels and its TTL annotation (how long the kubelet may cache Secrets). Returns
 * null if they are up to date.
 */
export function missingMarks(node: Node, step: number): object | null {
  const { labels = {}, annotations = {} } = node.metadata;
  const wanted = FOLLOWERS.filter(([from, to]) => labels[from] !== undefined && labels[from] !== labels[to]);
  const seconds = String(STEPS[step]!.seconds);
  if (wanted.length === 0 && annotations[TTL] === seconds) return null;
  return {
    metadata: {
      ...(wanted.length === 0 ? {} : { labels: Object.fromEntries(wanted.map(([from, to]) => [to, labels[from]])) }),
      ...(annotations[TTL] === seconds ? {} : { annotations: { [TTL]: seconds } }),
    },
  };
}
