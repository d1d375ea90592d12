import { isFinished } from '../../api/shared/pod-state.ts';
import { letsThrough, type PodTraffic } from '../../api/shared/pod-traffic.ts';
import { deepEqual } from '../../base/json.ts';
import type { InformerFactory } from '../../client/informer-factory.ts';
import { NAMESPACES, NETWORK_POLICIES, PODS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { decideTraffic, type PolicyPod } from './decide.ts';

const OPEN: PodTraffic = { ingress: null, egress: null };
/** Pods whose rules are written at the same time. */
const WRITERS = 4;

interface PolicyEnforcerOptions {
  readonly informers: InformerFactory;
  /** The address of cluster DNS. */
  readonly dns?: string;
  /** Makes it so for new connections of a pod; null: it has no rules. Pods that are not here are none of its business. */
  restrict(uid: string, traffic: PodTraffic | null): Promise<void>;
  /** Whether a client that is no pod is on this machine: it reaches its pods always. */
  isMachine(client: string): boolean;
  /** A pod's rules could not be written; they are tried again with the next change. */
  failed(uid: string, error: unknown): void;
}

/** A connection that the Service proxy is about to make for a client. */
export interface ProxiedConnection {
  readonly client: string;
  readonly protocol: string;
  /** Where the client connected to. */
  readonly service: { readonly address: string; readonly port: number };
  readonly endpoint: { readonly address: string; readonly port: number };
}

/** Keeps what the network lets through for each pod as its network policies say. Until there is one it does nothing. */
export class PolicyEnforcer {
  readonly #options: PolicyEnforcerOptions;
  /** What was written, by uid of the pod. */
  readonly #written = new Map<string, PodTraffic>();
  /** Pods with a network whose status does not tell of it yet. */
  readonly #made = new Map<string, PolicyPod>();
  #decided: ReadonlyMap<string, PodTraffic> = new Map();
  #byAddress = new Map<string, string>();
  #deaf: (() => void)[] = [];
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
    const look = (): void => void this.#sync();
    this.#deaf = [
      policies!.on({
        add: look,
        update: (policy, previous) => policy.spec !== previous.spec && look(),
        delete: look,
      }),
      namespaces!.on({
        add: look,
        update: (one, previous) => one.metadata.labels !== previous.metadata.labels && look(),
        delete: look,
      }),
      pods!.on({
        add: (pod) => policyPod(pod) !== null && look(),
        update: (pod, previous) => !deepEqual(policyPod(pod), policyPod(previous)) && look(),
        delete: ({ metadata: { uid = '' } }) => {
          this.#made.delete(uid);
          this.#written.delete(uid);
          look();
        },
      }),
    ];
  }

  stop(): void {
    for (const stop of this.#deaf) stop();
    this.#deaf = [];
  }

  /**
   * A pod has got its network, and is about to start: resolves when its rules are there, and others know of it. Throws Error
   * when they can't be written: it must not run without them.
   */
  async admit(pod: PodObject, address: string): Promise<void> {
    const facts = policyPod(pod, address);
    if (facts === null) return;
    const { uid } = facts;
    this.#made.set(uid, facts);
    // An earlier network of the pod took its rules with it.
    this.#written.delete(uid);
    await this.#sync();
    if (this.#written.get(uid) === UNKNOWN) throw new Error('the network policies of the pod could not be applied');
  }

  /** Pods that ran before this process may have rules that are none any more. */
  async adopt(uids: readonly string[]): Promise<void> {
    for (const uid of uids) if (!this.#written.has(uid)) this.#written.set(uid, UNKNOWN);
    await this.#sync();
  }

  /** Whether policies let a client's connection through to the endpoint it gets. Who is no pod is known by the address alone. */
  allows({ client, protocol, service, endpoint }: ProxiedConnection): boolean {
    if (this.#decided.size === 0) return true;
    const traffic = (address: string): PodTraffic => this.#decided.get(this.#byAddress.get(address) ?? '') ?? OPEN;
    const { egress } = traffic(client);
    const target = { protocol, port: endpoint.port };
    // An endpoint that is no pod may be known to policies by the address of its Service.
    const leaves =
      letsThrough(egress, endpoint.address, target) ||
      (!this.#byAddress.has(endpoint.address) &&
        letsThrough(egress, service.address, { protocol, port: service.port }));
    const fromMachine = !this.#byAddress.has(client) && this.#options.isMachine(client);
    return leaves && (fromMachine || letsThrough(traffic(endpoint.address).ingress, client, target));
  }

  /** Resolves when a look that began after this call is over. */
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
    for (const [uid, facts] of this.#made) {
      if (pods.get(uid)?.address === facts.address) this.#made.delete(uid);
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

/** Equal to nothing that is decided. */
const UNKNOWN: PodTraffic = { ingress: [], egress: [{ peers: [], ports: [] }] };

/** A pod as stored, or as a node got it. */
type PodObject = Pick<KubeObject, 'metadata'> & { readonly [field: string]: unknown };

/** Null for pods without an address of their own, and for those that are over. */
function policyPod(pod: PodObject, made?: string): PolicyPod | null {
  const { metadata, spec, status } = pod as KubeObject;
  const address = made ?? status?.podIP;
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
