import type { PodInfo } from './pod-info.ts';

const NONE: ReadonlySet<PodInfo> = new Set();

/** Indexes pods by namespace and label, so that counting one application's pods does not scan all pods. */
export class LabelIndex {
  /**
   * The pods under each index key. A lone pod is stored without a Set, because many labels belong to only one pod and a
   * Set takes ten times the memory.
   */
  readonly #buckets = new Map<string, PodInfo | Set<PodInfo>>();

  add(pod: PodInfo): void {
    for (const key of keysOf(pod)) {
      const bucket = this.#buckets.get(key);
      if (bucket instanceof Set) bucket.add(pod);
      else if (bucket !== pod) this.#buckets.set(key, bucket === undefined ? pod : new Set([bucket, pod]));
    }
  }

  remove(pod: PodInfo): void {
    for (const key of keysOf(pod)) {
      const bucket = this.#buckets.get(key);
      if (bucket instanceof Set ? bucket.delete(pod) && bucket.size === 0 : bucket === pod) this.#buckets.delete(key);
    }
  }

  /**
   * Returns the pods that might have all of `labels`. Only the rarest label is looked up, so the caller must check the
   * other labels. If `labels` is empty, all pods in the namespace are returned.
   */
  with(namespace: string, labels: Readonly<Record<string, string>>): ReadonlySet<PodInfo> {
    let rarest = this.#buckets.get(namespace);
    for (const name in labels) {
      const bucket = this.#buckets.get(labelKey(namespace, name, labels[name]!));
      if (sizeOf(bucket) < sizeOf(rarest)) rarest = bucket;
    }
    if (rarest === undefined) return NONE;
    return rarest instanceof Set ? rarest : new Set([rarest]);
  }
}

const sizeOf = (bucket: PodInfo | Set<PodInfo> | undefined): number =>
  bucket === undefined ? 0 : bucket instanceof Set ? bucket.size : 1;

/** Builds a label's index key. The separator is a newline, which neither namespaces nor labels can contain. */
const labelKey = (namespace: string, name: string, value: string): string => `${namespace}\n${name}\n${value}`;

function keysOf(pod: PodInfo): string[] {
  return [pod.namespace, ...Object.entries(pod.labels).map(([name, value]) => labelKey(pod.namespace, name, value))];
}

const ANY = '';

/** Returns the selector's anchor: a label that every matching pod has, used as the index key for the selector. */
export function anchorOf(selector: { readonly matchLabels?: Readonly<Record<string, string>> } | undefined): string {
  for (const [name, value] of Object.entries(selector?.matchLabels ?? {})) return `${name}\n${value}`;
  return ANY;
}

/** The anchors of all selectors that could match a pod with these labels. */
export function anchorsOf(labels: Readonly<Record<string, string>>): string[] {
  const anchors = [ANY];
  for (const name in labels) anchors.push(`${name}\n${labels[name]}`);
  return anchors;
}
