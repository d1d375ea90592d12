import { BY_NAMESPACE } from '../../client/indexed-store.ts';
import type { Informer } from '../../client/informer.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Pod } from './objects.ts';
import { selectsEqual } from './selector.ts';

type Labels = Readonly<Record<string, string>>;

interface Selecting extends KubeObject {
  readonly spec: { readonly selector?: Labels; readonly type?: string };
}

const BY_LABEL = 'label';
const BY_SELECTOR = 'service-selector';

/**
 * Finds the pods of a Service and the Services of a pod without scanning the namespace. A lookup takes its candidates
 * from an index, and then checks the whole selector. The index key is the selector's longest `key=value` pair, which is
 * usually the most selective.
 */
export class ServicePods<S extends Selecting> {
  readonly #pods: Informer<Pod>;
  readonly #services: Informer<S>;

  constructor(pods: Informer<Pod>, services: Informer<S>) {
    this.#pods = pods;
    this.#services = services;
    services.addIndex(BY_SELECTOR, (service) => {
      const pair = longestSelectorPair(service);
      return pair === undefined ? [] : [pair];
    });
  }

  podsOf(service: S): Pod[] {
    const pair = longestSelectorPair(service);
    if (pair === undefined) return [];
    // Add the label index only once some Service has a selector, because it is the most expensive pod index.
    this.#pods.addIndex(BY_LABEL, (pod) => pairs(pod.metadata.namespace, pod.metadata.labels));
    return this.#pods.byIndex(BY_LABEL, pair).filter((pod) => selectsEqual(service.spec.selector, pod.metadata.labels));
  }

  servicesOf(pod: Pod): S[] {
    if (this.#services.countByIndex(BY_NAMESPACE, pod.metadata.namespace ?? '') === 0) return [];
    const found: S[] = [];
    for (const pair of pairs(pod.metadata.namespace, pod.metadata.labels)) {
      for (const service of this.#services.byIndex(BY_SELECTOR, pair)) {
        if (selectsEqual(service.spec.selector, pod.metadata.labels)) found.push(service);
      }
    }
    return found;
  }
}

const cached = new WeakMap<Labels, readonly string[]>();
const NONE: readonly string[] = [];

function pairs(namespace: string | undefined, labels: Labels | undefined): readonly string[] {
  if (labels === undefined) return NONE;
  let all = cached.get(labels);
  if (all === undefined) {
    all = Object.entries(labels).map(([key, value]) => `${namespace}/${key}=${value}`);
    cached.set(labels, all);
  }
  return all;
}

function longestSelectorPair(service: Selecting): string | undefined {
  if (service.spec.type === 'ExternalName') return undefined;
  let longest: string | undefined;
  for (const pair of pairs(service.metadata.namespace, service.spec.selector)) {
    if (longest === undefined || pair.length > longest.length) longest = pair;
  }
  return longest;
}
