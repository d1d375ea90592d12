import { isFinished } from '../../api/shared/pod-state.ts';
import { letsThrough, type PodTraffic } from '../../api/shared/pod-traffic.ts';
import { deepEqual } from '../../base/json.ts';
import type { InformerFactory } from '../../client/informer-factory.ts';
import { NAMESPACES, NETWORK_POLICIES, PODS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { decideTraffic, type PolicyPod } from './decide.ts';

const OPEN: PodTraffic = { ingress: null, egress: null };
/** The number of pods whose rules are written concurrently. */
const WRITERS = 4;

interface PolicyEnforcerOptions {
  readonly informers: InformerFactory;
  /** The address of cluster DNS. */
  readonly dns?: string;
  /** Applies the rules to a pod's new connections; null removes them. Ignores pods that do not run on this host. */
  restrict(uid: string, traffic: PodTraffic | null): Promise<void>;
  /** Whether a non-pod client is the host itself, which can always reach its pods. */
  isHost(client: string): boolean;
  /** Called when a pod's rules could not be written. The write is retried on the next change. */
  failed(uid: string, error: unknown): void;
}

/** A connection that the Service proxy is about to make for a client. */
export interface ProxiedConnection {
  readonly client: string;
  readonly protocol: string;
  /** The address the client connected to. */
  readonly service: { readonly address: string; readonly port: number };
  readonly endpoint: { readonly address: string; readonly port: number };
}

/** Keeps each pod's firewall rules in sync with the NetworkPolicies. Does nothing until a policy exists. */
export class PolicyEnforcer {
  readonly #options: PolicyEnforcerOptions;
  /** The rules last written, by pod UID. */
  readonly #written = new Map<string, PodTraffic>();
  /** Pods that have a network but whose status does not show the IP yet. */
  readonly #pendingPods = new Map<string, PolicyPod>();
  #decided: ReadonlyMap<string, PodTraffic> = new Map();
  #byAddress = new Map<string, string>();
  #unsubscribers: (() => void)[] = [];
  #running: Promise<void> = Promise.resolve();
  #next: Promise<void> | null = null;

  constructor(options: PolicyEnforcerOptions) {
    this.#options = options;
  }

  /** Resolves once policies, pods and namespaces have been read. */
  async start(): Promise<void> {
    const { informers } = this.#options;
    const [policies, pods, namespaces] = [NETWORK_POLICIES, PODS, NAMESPACES].map((kind) => informers.informer(kind));
    await Promise.all([policies!.start(), pods!.start(), namespaces!.start()]);
    const resync = (): void => void this.#sync();
    this.#unsubscribers = [
      policies!.on({
        add: resync,
        update: (policy, previous) => policy.spec !== previous.spec && resync(),
        delete: resync,
      }),
      namespaces!.on({
        add: resync,
        update: (one, previous) => one.metadata.labels !== previous.metadata.labels && resync(),
        delete: resync,
      }),
      pods!.on({
        add: (pod) => policyPod(pod) !== null && resync(),
        update: (pod, previous) => !deepEqual(policyPod(pod), policyPod(previous)) && resync(),
        delete: ({ metadata: { uid = '' } }) => {
          this.#pendingPods.delete(uid);
          this.#written.delete(uid);
          resync();
        },
      }),
    ];
  }

  stop(): void {
    for (const stop of this.#unsubscribers) stop();
    this.#unsubscribers = [];
  }

  /**
   * Called after a pod's network is set up and before the pod starts. Resolves once the pod's rules are written and the
   * rules of other pods include the new pod. Throws if the pod's rules cannot be written, because the pod must not run
   * unprotected.
   */
  async admit(pod: PodObject, address: string): Promise<void> {
    const facts = policyPod(pod, address);
    if (facts === null) return;
    const { uid } = facts;
    this.#pendingPods.set(uid, facts);
    // Forget any rules written for this pod earlier. They were lost when the pod's previous network was removed, so
    // they must be written again.
    this.#written.delete(uid);
    await this.#sync();
    if (this.#written.get(uid) === UNKNOWN) throw new Error('the network policies of the pod could not be applied');
  }

  /** Rewrites the rules of pods that were already running when Perdure started, because those rules may be stale. */
  async adopt(uids: readonly string[]): Promise<void> {
    for (const uid of uids) if (!this.#written.has(uid)) this.#written.set(uid, UNKNOWN);
    await this.#sync();
  }

  /** Whether the policies allow a client's connection to the chosen endpoint. Non-pod peers are matched by IP only. */
  allows({ client, protocol, service, endpoint }: ProxiedConnection): boolean {
    if (this.#decided.size === 0) return true;
    const traffic = (address: string): PodTraffic => this.#decided.get(this.#byAddress.get(address) ?? '') ?? OPEN;
    const { egress } = traffic(client);
    const target = { protocol, port: endpoint.port };
    // Check the client's egress rules. If the endpoint is not a pod, a rule that allows the Service's IP is also
    // sufficient.
    const leaves =
      letsThrough(egress, endpoint.address, target) ||
      (!this.#byAddress.has(endpoint.address) &&
        letsThrough(egress, service.address, { protocol, port: service.port }));
    const fromHost = !this.#byAddress.has(client) && this.#options.isHost(client);
    return leaves && (fromHost || letsThrough(traffic(endpoint.address).ingress, client, target));
  }

  /** Resolves when a sync that started after this call has finished. */
  #sync(): Promise<void> {
    const { informers } = this.#options;
    if (informers.informer(NETWORK_POLICIES).size === 0 && this.#written.size === 0) return Promise.resolve();
    this.#next ??= this.#running = this.#running.then(() => {
      this.#next = null;
      return this.#write();
    });
    return this.#next;
  }

  async #write(): Promise<void> {
    const { informers } = this.#options;
    const pods = new Map<string, PolicyPod>();
    for (const pod of informers.informer(PODS).list()) {
      const facts = policyPod(pod);
      if (facts !== null) pods.set(facts.uid, facts);
    }
    for (const [uid, facts] of this.#pendingPods) {
      if (pods.get(uid)?.address === facts.address) this.#pendingPods.delete(uid);
      else pods.set(uid, facts);
    }
    const namespaces = informers.informer(NAMESPACES).list();
    const decided = decideTraffic({
      policies: informers.informer(NETWORK_POLICIES).list(),
      pods: [...pods.values()],
      dns: this.#options.dns,
      namespaces: new Map(namespaces.map(({ metadata }) => [metadata.name ?? '', metadata.labels ?? {}])),
    });
    this.#decided = decided;
    this.#byAddress = new Map([...pods.values()].map(({ address, uid }) => [address, uid]));
    const due = [...new Set([...decided.keys(), ...this.#written.keys()])].filter(
      (uid) => !deepEqual(decided.get(uid), this.#written.get(uid)),
    );
    const work = due.values();
    await Promise.all(Array.from({ length: WRITERS }, () => this.#writeEach(work, decided)));
  }

  async #writeEach(uids: Iterable<string>, decided: ReadonlyMap<string, PodTraffic>): Promise<void> {
    for (const uid of uids) {
      const traffic = decided.get(uid) ?? null;
      try {
        await this.#options.restrict(uid, traffic);
        if (traffic === null) this.#written.delete(uid);
        else this.#written.set(uid, traffic);
      } catch (error) {
        this.#written.set(uid, UNKNOWN);
        this.#options.failed(uid, error);
      }
    }
  }
}

/** A sentinel for rules in an unknown state. It never equals computed rules, so it forces a rewrite. */
const UNKNOWN: PodTraffic = { ingress: [], egress: [{ peers: [], ports: [] }] };

/** A pod from the API, or as the node agent holds it. */
type PodObject = Pick<KubeObject, 'metadata'> & { readonly [field: string]: unknown };

/** Extracts the fields that policies depend on. Returns null for a pod that has finished or has no IP of its own. */
function policyPod(pod: PodObject, assignedIp?: string): PolicyPod | null {
  const { metadata, spec, status } = pod as KubeObject;
  const address = assignedIp ?? status?.podIP;
  if (!address || isFinished({ status }) || spec?.hostNetwork === true) return null;
  const containers = [...(spec.containers ?? []), ...(spec.initContainers ?? [])] as readonly {
    readonly ports?: readonly { readonly name?: string; readonly protocol?: string; readonly containerPort: number }[];
  }[];
  const ports = containers
    .flatMap(({ ports: some = [] }) => some)
    .flatMap(({ name, protocol = 'TCP', containerPort }) =>
      name === undefined ? [] : [{ name, protocol, port: containerPort }],
    );
  const { uid = '', namespace = '', labels = {} } = metadata;
  return { uid, namespace, labels, address, ports };
}
