import type { Client } from '../client/client.ts';
import { SUBJECT_ACCESS_REVIEWS } from '../client/resources.ts';
import type { KubeObject } from '../schema/object.ts';
import type { Lookup } from './lookup.ts';
import type { PodView } from './runtimes/runtime.ts';
import { referencesOfPod } from './volumes/checked-volumes.ts';

const PLURALS = { ConfigMap: 'configmaps', Secret: 'secrets' } as const;
type Made = keyof typeof PLURALS;
const KINDS = Object.keys(PLURALS) as Made[];
/** All that was asked is forgotten past this: it is asked again then. */
const MAX_ASKED = 10_000;

/**
 * What simulated programs would have made for others: hook Jobs make certificates, operators make passwords. A program that has
 * run is taken to have made what is missing wherever its account may create it. On real nodes what is missing is missing.
 */
export class ImaginedWork {
  readonly #client: Client;
  readonly #asked = new Set<string>();
  /** `Secret/` everywhere, `Secret/NAMESPACE`, or `Secret/NAMESPACE/NAME`. */
  readonly #made = new Set<string>();
  readonly #onMade: (kind: Made, namespace: string) => void;

  constructor(client: Client, onMade: (kind: Made, namespace: string) => void) {
    this.#client = client;
    this.#onMade = onMade;
  }

  has(kind: Made, namespace: string, name: string): boolean {
    return [`${kind}/`, `${kind}/${namespace}`, `${kind}/${namespace}/${name}`].some((key) => this.#made.has(key));
  }

  /** Pods that ran before this process did had what they refer to; who made it may be long gone. */
  recall(pods: readonly KubeObject[], lookup: Lookup): void {
    for (const pod of pods) {
      if (!pod.status?.containerStatuses?.some(({ containerID }: { containerID?: string }) => containerID)) continue;
      const namespace = pod.metadata.namespace ?? '';
      for (const { kind, name } of referencesOfPod(pod)) {
        const found = kind === 'Secret' ? lookup.secret(namespace, name) : lookup.configMap(namespace, name);
        if (found === undefined) this.#made.add(`${kind}/${namespace}/${name}`);
      }
    }
  }

  /** A container of the pod runs. */
  async ran(namespace: string, { metadata, spec }: PodView): Promise<void> {
    const account: string = spec.serviceAccountName || 'default';
    const who = `${namespace}/${account}/${metadata.ownerReferences?.[0]?.uid ?? ''}`;
    if (this.#asked.has(who)) return;
    if (this.#asked.size >= MAX_ASKED) this.#asked.clear();
    this.#asked.add(who);
    for (const kind of KINDS) {
      // Who may not create it at home may not everywhere.
      for (const where of [namespace, '']) {
        if (this.#made.has(`${kind}/`) || this.#made.has(`${kind}/${where}`)) continue;
        if (!(await this.#mayCreate(kind, where, namespace, account))) break;
        this.#made.add(`${kind}/${where}`);
        this.#onMade(kind, namespace);
      }
    }
  }

  async #mayCreate(kind: Made, where: string, namespace: string, account: string): Promise<boolean> {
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
