import type { KubeObject } from '../../schema/object.ts';
import { labelSelectorMatcher } from '../../schema/selectors.ts';
import type { JournalEntry } from '../observe/journal.ts';
import type { Checker, CheckerContext, CheckerDefinition } from './checker.ts';
import { isFinished, isReady, isTerminating } from './facts.ts';

const SERVICE_NAME = 'kubernetes.io/service-name';
const POLL_MS = 15_000;
/** After faults stop, a restarted controller gets this long to become leader and catch up. */
const BOUND_MS = 90_000;

interface Address {
  readonly targetRef?: { readonly uid?: string };
}
interface Endpoint extends Address {
  readonly conditions?: { readonly ready?: boolean };
}
interface Subset {
  readonly addresses?: readonly Address[];
  readonly notReadyAddresses?: readonly Address[];
}

const one = ({ targetRef }: Address, ready: boolean | undefined): string =>
  `${targetRef?.uid} ${ready === false ? 'not ready' : 'ready'}`;
const listed = (all: readonly string[]): string => [...new Set(all)].sort().join(', ') || 'nothing';

/**
 * Checks that a Service's endpoints are the pods that its selector matches. Once faults have stopped, a mismatch must
 * be corrected within `BOUND_MS`. Once the cluster has settled, no mismatch is allowed.
 */
class Endpoints implements Checker {
  readonly #context: CheckerContext;
  /** Current mismatches, and when each was first seen. */
  #wrong = new Map<string, number>();
  #nextMs = Number.POSITIVE_INFINITY;

  constructor(context: CheckerContext) {
    this.#context = context;
  }

  on(entry: JournalEntry): void {
    if (entry.kind === 'phase') this.#nextMs = entry.what === 'healed' ? entry.atMs : Number.POSITIVE_INFINITY;
    if (entry.atMs < this.#nextMs) return;
    this.#nextMs = entry.atMs + POLL_MS;
    const still = new Map<string, number>();
    for (const what of this.#differences()) {
      const sinceMs = this.#wrong.get(what) ?? entry.atMs;
      still.set(what, sinceMs);
      if (entry.atMs - sinceMs >= BOUND_MS)
        this.#context.violated(`for ${(entry.atMs - sinceMs) / 1_000} s now, ${what}`);
    }
    this.#wrong = still;
  }

  settled(): void {
    for (const what of this.#differences()) this.#context.violated(`in the steady state, ${what}`);
  }

  #differences(): readonly string[] {
    const { history, evaluated } = this.#context;
    const all = [...history.all('core/pods').values()];
    const slices = [...history.all('discovery.k8s.io/endpointslices').values()];
    const wrong: string[] = [];
    for (const service of history.all('core/services').values()) {
      const { namespace, name } = service.metadata;
      const { selector, publishNotReadyAddresses: publishes = false } = service.spec;
      if (selector === undefined || isTerminating(service)) continue;
      evaluated();
      const matcher = labelSelectorMatcher({ matchLabels: selector });
      const pods = all.filter(
        (pod) =>
          pod.metadata.namespace === namespace &&
          matcher.matches(pod.metadata.labels) &&
          !isFinished(pod) &&
          pod.status?.podIP &&
          (publishes || history.now(`core/nodes/${pod.spec.nodeName}`) !== null),
      );
      const compare = (where: string, has: readonly string[], wanted: readonly KubeObject[]): void => {
        const should = wanted.map((pod) =>
          one({ targetRef: { uid: pod.metadata.uid ?? '' } }, publishes || (isReady(pod) && !isTerminating(pod))),
        );
        if (listed(has) !== listed(should))
          wrong.push(`${where} of ${namespace}/${name} has ${listed(has)}; its selector matches ${listed(should)}`);
      };
      const own = slices.filter(
        ({ metadata }) => metadata.namespace === namespace && metadata.labels?.[SERVICE_NAME] === name,
      );
      const sliced = own.flatMap((slice) => (slice.endpoints ?? []) as readonly Endpoint[]);
      compare(
        'the slice',
        sliced.map((endpoint) => one(endpoint, endpoint.conditions?.ready)),
        pods,
      );
      const subsets: readonly Subset[] = history.now(`core/endpoints/${namespace}/${name}`)?.subsets ?? [];
      const addresses = subsets.flatMap(({ addresses: up = [], notReadyAddresses: down = [] }) => [
        ...up.map((address) => one(address, true)),
        ...down.map((address) => one(address, false)),
      ]);
      compare('the Endpoints', addresses, publishes ? pods : pods.filter((pod) => !isTerminating(pod)));
    }
    return wrong;
  }
}

export const V9: CheckerDefinition = {
  id: 'V9',
  title: 'the endpoints of a Service are the pods that its selector matches',
  create: (context) => new Endpoints(context),
};
