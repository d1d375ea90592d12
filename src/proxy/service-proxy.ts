import type { Clock } from '../base/clock.ts';
import type { EventRecorder } from '../client/events.ts';
import type { InformerFactory } from '../client/informer-factory.ts';
import { keyOf, objectKey } from '../client/meta.ts';
import { podsByAddress } from '../client/pod-addresses.ts';
import { ENDPOINT_SLICES, NODES, PODS, SERVICES } from '../client/resources.ts';
import type { KubeObject } from '../schema/object.ts';
import type { Place } from './candidates.ts';
import { planHostPorts } from './host-ports.ts';
import { OpenPort } from './open-port.ts';
import { type ListenerPlan, type ProxyWorld, planService, SERVICE_NAME_LABEL, strayAddresses } from './plan.ts';
import type { ProxiedConnection } from './policies/enforcer.ts';
import type { Sockets } from './sockets.ts';

/** The index of EndpointSlices by `namespace/service`. */
const BY_SERVICE = 'proxied-service';
const ZONE = 'topology.kubernetes.io/zone';

export interface ServiceProxyOptions {
  readonly informers: InformerFactory;
  readonly clock: Clock;
  readonly sockets: Sockets;
  readonly world: ProxyWorld;
  /** Whether a client may use cluster IPs. Other clients that can reach the host are rejected. */
  readonly clients: (address: string) => boolean;
  readonly recorder: EventRecorder;
  /** Whether network policies allow a connection. If omitted, all connections are allowed. */
  readonly allows?: (connection: ProxiedConnection) => boolean;
}

export interface ServiceProxy {
  /** Opens listeners for all existing Services, then follows changes. */
  start(): Promise<void>;
  /** Closes every listener and connection. */
  stop(): void;
}

/** Creates a userspace Service proxy (upstream: pkg/proxy). This process relays TCP and UDP to the endpoints. */
export function createServiceProxy(options: ServiceProxyOptions): ServiceProxy {
  return new UserspaceProxy(options);
}

const podKey = ({ metadata }: KubeObject): string => `pod ${metadata.uid}`;

class UserspaceProxy implements ServiceProxy {
  readonly #options: ServiceProxyOptions;
  /** The open ports of each Service (by `namespace/name`) and each pod. */
  readonly #open = new Map<string, Map<string, OpenPort>>();
  readonly #podAt: ReturnType<typeof podsByAddress>;
  #unsubscribers: (() => void)[] = [];

  constructor(options: ServiceProxyOptions) {
    this.#options = options;
    this.#podAt = podsByAddress(options.informers);
  }

  async start(): Promise<void> {
    const { informers } = this.#options;
    const services = informers.informer(SERVICES);
    const slices = informers.informer(ENDPOINT_SLICES);
    slices.addIndex(BY_SERVICE, (slice) => {
      const service = slice.metadata.labels?.[SERVICE_NAME_LABEL];
      return service === undefined ? [] : [objectKey(slice.metadata.namespace, service)];
    });
    await Promise.all([services.start(), slices.start(), informers.informer(PODS).start()]);
    const changed = (service: KubeObject): void => this.#sync(keyOf(service), service);
    const sliceChanged = (slice: KubeObject): void => {
      const name = slice.metadata.labels?.[SERVICE_NAME_LABEL];
      const service = name === undefined ? undefined : services.get(slice.metadata.namespace, name);
      if (service !== undefined) changed(service);
    };
    this.#unsubscribers = [
      services.on({
        add: (service) => {
          this.#reportStray(service);
          changed(service);
        },
        update: (service, previous) => {
          if (service.spec !== previous.spec || service.metadata.labels !== previous.metadata.labels) changed(service);
        },
        delete: (service) => this.#sync(keyOf(service), null),
      }),
    ];
    // `slices.on` immediately calls `add` for every cached EndpointSlice. Ignore those calls, because every Service has
    // just been synced with its slices.
    let known = false;
    this.#unsubscribers.push(
      slices.on({
        add: (slice) => known && sliceChanged(slice),
        update: (slice, previous) => {
          if (slice.metadata.labels?.[SERVICE_NAME_LABEL] !== previous.metadata.labels?.[SERVICE_NAME_LABEL])
            sliceChanged(previous);
          sliceChanged(slice);
        },
        delete: sliceChanged,
      }),
    );
    known = true;
    const pods = informers.informer(PODS);
    const podChanged = (pod: KubeObject): void =>
      this.#keep(podKey(pod), planHostPorts(pod, this.#options.world), () => pod);
    this.#unsubscribers.push(
      pods.on({ add: podChanged, update: podChanged, delete: (pod) => this.#keep(podKey(pod), [], () => pod) }),
    );
  }

  stop(): void {
    for (const stop of this.#unsubscribers) stop();
    this.#unsubscribers = [];
    for (const ports of this.#open.values()) for (const port of ports.values()) port.close();
    this.#open.clear();
    this.#options.sockets.destroy();
  }

  #sync(key: string, service: KubeObject | null): void {
    const { informers, world } = this.#options;
    const slices = informers.informer(ENDPOINT_SLICES).byIndex(BY_SERVICE, key);
    const wanted = service === null ? [] : planService(service, slices, world);
    this.#keep(key, wanted, () => informers.informer(SERVICES).byKey(key));
  }

  /** Opens and closes the listeners of one Service or pod to match `wanted`. */
  #keep(key: string, wanted: readonly ListenerPlan[], subject: () => KubeObject | undefined): void {
    if (wanted.length === 0 && !this.#open.has(key)) return;
    const ports = this.#open.get(key) ?? new Map<string, OpenPort>();
    const ids = new Set(wanted.map(({ id }) => id));
    for (const [id, port] of ports) {
      if (ids.has(id)) continue;
      port.close();
      ports.delete(id);
    }
    for (const plan of wanted) {
      const port = ports.get(plan.id);
      if (port !== undefined) port.update(plan);
      else ports.set(plan.id, this.#openPort(plan, subject));
    }
    if (ports.size > 0) this.#open.set(key, ports);
    else this.#open.delete(key);
  }

  #openPort(plan: ListenerPlan, subject: () => KubeObject | undefined): OpenPort {
    const { clients, allows = () => true } = this.#options;
    return new OpenPort(plan, this.#options, {
      admits: (client) => plan.scope === 'node' || clients(client),
      place: (client) => this.#placeOf(client),
      allows: (client, endpoint) => allows({ client, protocol: plan.protocol, service: plan, endpoint }),
      failed: (error) => this.#reportFailure(plan, subject(), error),
    });
  }

  #reportFailure(
    { address, port, protocol }: ListenerPlan,
    subject: KubeObject | undefined,
    error: NodeJS.ErrnoException,
  ): void {
    if (subject === undefined) return;
    const why =
      error.code === 'EACCES'
        ? 'ports below 1024 need root, or the sysctl net.ipv4.ip_unprivileged_port_start=0'
        : error.code === 'EADDRINUSE'
          ? 'another process on this host is using the port; retrying'
          : error.message;
    const message = `cannot listen on ${address}:${port}/${protocol}: ${why}`;
    this.#options.recorder.event(subject, 'Warning', 'FailedToListen', message);
  }

  /** Looks up the client's node and zone. Only called for Services with a `Local` policy or topology hints. */
  #placeOf(client: string): Place | null {
    const { informers } = this.#options;
    const node: string | undefined = this.#podAt(client)?.spec.nodeName;
    if (node === undefined) return null;
    return { node, zone: informers.informer(NODES).get(undefined, node)?.metadata.labels?.[ZONE] ?? null };
  }

  #reportStray(service: KubeObject): void {
    for (const address of strayAddresses(service, this.#options.world)) {
      this.#options.recorder.event(
        service,
        'Warning',
        'ClusterIPOutOfRange',
        `Cluster IP [IPv4]:${address} is not within any configured Service CIDR; please recreate service`,
      );
    }
  }
}
