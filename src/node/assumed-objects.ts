import type { Client } from '../client/client.ts';
import { SUBJECT_ACCESS_REVIEWS } from '../client/resources.ts';
import type { KubeObject } from '../schema/object.ts';
import type { Lookup } from './lookup.ts';
import type { PodView } from './runtimes/runtime.ts';
import { referencesOfPod } from './volumes/checked-volumes.ts';

const PLURALS = { ConfigMap: 'configmaps', Secret: 'secrets' } as const;
type AssumedKind = keyof typeof PLURALS;
const KINDS = Object.keys(PLURALS) as AssumedKind[];
/**
 * The maximum number of service accounts whose permission checks are remembered. At this size, the cache is cleared.
 */
const MAX_CHECKED = 10_000;

/**
 * Lets simulated pods start although a Secret or ConfigMap is missing. Real nodes do not use this class.
 *
 * Some pods need objects that another workload creates, such as certificates from a hook Job or passwords from an
 * operator. A simulated container does not run the real program, so those objects would never appear. Therefore, once a
 * simulated pod has run, every Secret or ConfigMap that its service account may create is assumed to exist.
 */
export class AssumedObjects {
  readonly #client: Client;
  readonly #checked = new Set<string>();
  /** Keys are `Secret/` (all namespaces), `Secret/NAMESPACE` or `Secret/NAMESPACE/NAME`. */
  readonly #assumed = new Set<string>();
  readonly #onAssumed: (kind: AssumedKind, namespace: string) => void;

  constructor(client: Client, onAssumed: (kind: AssumedKind, namespace: string) => void) {
    this.#client = client;
    this.#onAssumed = onAssumed;
  }

  has(kind: AssumedKind, namespace: string, name: string): boolean {
    return [`${kind}/`, `${kind}/${namespace}`, `${kind}/${namespace}/${name}`].some((key) => this.#assumed.has(key));
  }

  /**
   * Restores the assumptions after a restart. If a pod has already run, the Secrets and ConfigMaps that it references
   * count as present. Repeating the permission checks would not be enough: the pod that was assumed to create those
   * objects, such as a hook Job's pod, may no longer exist.
   */
  recall(pods: readonly KubeObject[], lookup: Lookup): void {
    for (const pod of pods) {
      if (!pod.status?.containerStatuses?.some(({ containerID }: { containerID?: string }) => containerID)) continue;
      const namespace = pod.metadata.namespace ?? '';
      for (const { kind, name } of referencesOfPod(pod)) {
        const found = kind === 'Secret' ? lookup.secret(namespace, name) : lookup.configMap(namespace, name);
        if (found === undefined) this.#assumed.add(`${kind}/${namespace}/${name}`);
      }
    }
  }

  /**
   * Call this when a container of the pod has started. It checks in which namespaces the pod's service account may
   * create Secrets or ConfigMaps. From then on, any missing object of that kind in those namespaces is assumed to
   * exist.
   */
  async ran(namespace: string, { metadata, spec }: PodView): Promise<void> {
    const account: string = spec.serviceAccountName || 'default';
    const accountKey = `${namespace}/${account}/${metadata.ownerReferences?.[0]?.uid ?? ''}`;
    if (this.#checked.has(accountKey)) return;
    if (this.#checked.size >= MAX_CHECKED) this.#checked.clear();
    this.#checked.add(accountKey);
    for (const kind of KINDS) {
      // Check the service account's own namespace before checking all namespaces (''). If the first check fails, the
      // second cannot succeed.
      for (const where of [namespace, '']) {
        if (this.#assumed.has(`${kind}/`) || this.#assumed.has(`${kind}/${where}`)) continue;
        if (!(await this.#mayCreate(kind, where, namespace, account))) break;
        this.#assumed.add(`${kind}/${where}`);
        this.#onAssumed(kind, namespace);
      }
    }
  }

  async #mayCreate(kind: AssumedKind, where: string, namespace: string, account: string): Promise<boolean> {
    const spec = {
      user: `system:serviceaccount:${namespace}:${account}`,
      groups: ['system:serviceaccounts', `system:serviceaccounts:${namespace}`, 'system:authenticated'],
      resourceAttributes: { verb: 'create', resource: PLURALS[kind], namespace: where },
    };
    const review = { apiVersion: 'authorization.k8s.io/v1', kind: 'SubjectAccessReview', spec };
    const answer = await this.#client.create<KubeObject>(SUBJECT_ACCESS_REVIEWS, review).catch(() => null);
    return answer?.status?.allowed === true;
  }
}
