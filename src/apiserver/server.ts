import type { AllocationRanges } from '../api/core/service-allocation.ts';
import { DEFAULT_RANGES } from '../api/core/service-allocation.ts';
import { METRICS_KINDS } from '../api/metrics/kinds.ts';
import type { Clock } from '../base/clock.ts';
import type { MetricsText } from '../base/prometheus.ts';
import type { Random } from '../base/random.ts';
import type { FeatureGates, KindDefinition, UserInfo } from '../schema/kind.ts';
import type { KubeObject } from '../schema/object.ts';
import type { Store } from '../store/store.ts';
import { AdmissionChain } from './admission/chain.ts';
import type { Judge } from './admission/plugin.ts';
import { pluginsWithout } from './admission/plugins.ts';
import { Aggregator } from './aggregation/aggregator.ts';
import type { ProxyIdentity } from './aggregation/backend.ts';
import { announceGroups } from './aggregation/local-groups.ts';
import { serveRemote } from './aggregation/serve.ts';
import { Authentication } from './authentication/authentication.ts';
import { ServiceAccountTokens, type TokenIssuer } from './authentication/service-account-tokens.ts';
import { Rbac } from './authorization/rbac.ts';
import { bootstrap } from './bootstrap/bootstrap.ts';
import { clientTrust } from './bootstrap/client-trust.ts';
import { EventExpiry } from './bootstrap/event-expiry.ts';
import { bootstrapObjects } from './bootstrap/objects.ts';
import type { Core } from './core.ts';
import { CustomResources } from './custom-resources/custom-resources.ts';
import { Discovery } from './discovery/discovery.ts';
import { subresourcesOf } from './discovery/resource-list.ts';
import { FlushQueue } from './http/flush.ts';
import { RequestHandler } from './http/handler.ts';
import { httpsSend } from './http/https-send.ts';
import { Identity } from './http/identity.ts';
import type { Listener, ListenOptions } from './http/listener.ts';
import { NonResourceHandler, type Procedure } from './http/non-resource.ts';
import { ResourceHandler } from './http/resource-handler.ts';
import { CommonHeaders } from './http/respond.ts';
import { StreamingHandler } from './http/streaming-handler.ts';
import { httpsPost } from './http/webhook-post.ts';
import { RequestMetrics } from './metrics/request-metrics.ts';
import { RequestObserver } from './metrics/request-observer.ts';
import type { MetricsPages, ProcessStats, ServerMetrics } from './metrics/server-metrics.ts';
import { KindRegistry } from './registry.ts';
import { Allocations } from './resources/allocation.ts';
import { Resources } from './resources/resources.ts';
import { Reviews } from './resources/reviews.ts';
import type { NodeDirectory } from './streaming/node-endpoint.ts';
import { UsageMeter } from './usage/meter.ts';
import type { Post } from './webhooks/transport.ts';
import { Webhooks } from './webhooks/webhooks.ts';

export interface ApiServerOptions {
  readonly store: Store;
  readonly kinds: readonly KindDefinition[];
  /** Custom kinds that are served even when their CRD is not installed. */
  readonly defaultCrds?: readonly KubeObject[];
  readonly clock: Clock;
  readonly random: Random;
  readonly gates?: FeatureGates;
  /**
   * Whether every write records metadata.managedFields. Default: true, as upstream. If false, server-side apply still
   * records them, but other writes do not. That saves space, because managedFields make up most of an object's size.
   */
  readonly managedFields?: boolean;
  /** The transport for webhook calls. Default: HTTPS. */
  readonly webhookPost?: Post;
  /** IPv4 range of Services and range of node ports. Default 10.96.0.0/16 and 30000-32767. */
  readonly ranges?: AllocationRanges;
  /** The node agents, for logs, exec and similar requests. If set, metrics.k8s.io is also served. */
  readonly nodes?: NodeDirectory;
  /** Users by static bearer token. */
  readonly tokens?: Readonly<Record<string, UserInfo>>;
  /** Signs service account tokens. Without it, none are issued. */
  readonly tokenIssuer?: TokenIssuer;
  /** Returns operating system statistics for this process, for `/metrics`. */
  readonly processStats?: () => ProcessStats;
  /** The client CA (PEM) to publish to extension API servers. */
  readonly clientAuthority?: string;
  /** The front-proxy certificate for requests that are proxied to extension API servers. */
  readonly proxyIdentity?: ProxyIdentity;
  /** Called with each unexpected exception and the request that caused it. */
  readonly onUnexpected?: (error: unknown, request: string) => void;
  /** The names of the admission plugins to disable. */
  readonly withoutPlugins?: readonly string[];
  /** Authorize every request (upstream's AlwaysAllow mode). */
  readonly allowAll?: boolean;
  /** The endpoint of the `kubernetes` Service. Default: 127.0.0.1:6443. */
  readonly advertised?: { readonly address: string; readonly port: number };
}

/** The first usable address of a CIDR, which is the cluster IP of the `kubernetes` Service. */
export function firstAddress(cidr: string): string {
  const [base = ''] = cidr.split('/');
  const bytes = base.split('.').map(Number);
  bytes[3] = (bytes[3] ?? 0) + 1;
  return bytes.join('.');
}

/**
 * The API server. `start` initializes the store (bootstrap objects, custom kinds). After that, `resources` serves in-process callers and
 * `listen` opens the HTTPS port.
 *
 * @example
 * const server = new ApiServer({ store, kinds: KINDS, clock: systemClock, random: systemRandom });
 * await server.start();
 * const client = new LocalClient(server.resources, admin);
 */
export class ApiServer {
  readonly core: Core;
  readonly resources: Resources;
  readonly authentication: Authentication;
  readonly #options: ApiServerOptions;
  readonly #rbac: Rbac;
  readonly #handler: RequestHandler;
  readonly #aggregator: Aggregator;
  readonly #verbs: ResourceHandler;
  readonly #customResources: CustomResources;
  readonly #events: EventExpiry | null;
  readonly #procedures = new Map<string, Procedure>();
  readonly #otherMetrics: ((text: MetricsText) => void)[] = [];
  readonly #requests = new RequestMetrics(({ group, version, resource, subresource }) => {
    const kind = this.core.kinds.find(group, version, resource);
    if (kind === null) return false;
    return subresource === '' || subresourcesOf(kind).some(([name]) => name === subresource);
  });
  #listener: Listener | null = null;
  #endAnnouncing: (() => void) | null = null;
  #started = false;
  #closing = false;
  #storeFailed = false;

  constructor(options: ApiServerOptions) {
    this.#options = options;
    const { store, clock, random } = options;
    const ranges = options.ranges ?? DEFAULT_RANGES;
    this.#rbac = new Rbac(store, options.allowAll);
    const core: Core = {
      store,
      kinds: new KindRegistry(options.nodes === undefined ? options.kinds : [...options.kinds, ...METRICS_KINDS]),
      clock,
      random,
      gates: options.gates ?? {},
      admission: new AdmissionChain(pluginsWithout(options.withoutPlugins ?? [])),
      webhooks: new Webhooks(options.webhookPost ?? httpsPost(clock), options.withoutPlugins),
      allocations: new Allocations(ranges),
      rbac: this.#rbac,
      managedFields: options.managedFields ?? true,
    };
    this.core = core;
    const accounts =
      options.tokenIssuer === undefined ? null : new ServiceAccountTokens(options.tokenIssuer, store, clock);
    this.authentication = new Authentication(options.tokens ?? {}, accounts);
    const meter = options.nodes === undefined ? null : new UsageMeter(store, clock, options.nodes);
    this.resources = new Resources(core, new Reviews(this.#rbac, this.authentication), meter);
    this.#verbs = new ResourceHandler(this.resources, new FlushQueue(clock), options.nodes ?? (() => null));
    this.#aggregator = new Aggregator(core, {
      identity: options.proxyIdentity ?? null,
      // A custom `webhookPost` means that webhook calls are simulated. In that case, block requests to extension API
      // servers too, so that nothing reaches the network.
      send: options.webhookPost === undefined ? httpsSend : () => Promise.reject(new Error('no network')),
    });
    this.#handler = this.#makeHandler();
    this.#customResources = new CustomResources(core);
    const events = core.kinds.find('', 'v1', 'events');
    this.#events = events === null ? null : new EventExpiry(core, events);
  }

  #makeHandler(): RequestHandler {
    const { core } = this;
    const requests = this.#requests;
    const metrics: ServerMetrics = { requests, process: this.#options.processStats, others: this.#otherMetrics };
    const healthState = {
      storeWorks: () => !this.#storeFailed,
      started: () => this.#started,
      closing: () => this.#closing,
    };
    const pages: MetricsPages = {
      own: async () => (await import('./metrics/exposition.ts')).exposition(core, metrics),
      objects: async () => (await import('./metrics/object-state.ts')).objectState(core),
      targets: async (host) => (await import('./metrics/targets.ts')).scrapeTargets(core, host),
    };
    return new RequestHandler({
      core,
      identity: new Identity(this.authentication),
      rbac: this.#rbac,
      common: new CommonHeaders(core),
      resources: this.#verbs,
      nonResources: new NonResourceHandler(
        new Discovery(core.kinds, this.#aggregator),
        core.kinds,
        healthState,
        pages,
        this.#options.tokenIssuer ?? null,
        this.#procedures,
      ),
      observer: new RequestObserver(requests, core.clock),
      remote: (request) => {
        const service = this.#aggregator.find(request.info.path);
        if (service === null) return null;
        return serveRemote(this.#aggregator, service, request);
      },
      onUnexpected: this.#options.onUnexpected ?? (() => {}),
      streaming: new StreamingHandler(core, this.resources, this.#options.nodes ?? (() => null)),
    });
  }

  /** Restores Service allocations, starts serving custom kinds, and creates the bootstrap objects. */
  async start(): Promise<void> {
    const { core } = this;
    const ranges = this.#options.ranges ?? DEFAULT_RANGES;
    core.allocations.restore(core.store);
    this.#customResources.addDefaults(this.#options.defaultCrds ?? []);
    await this.#customResources.start();
    const { address, port } = this.#options.advertised ?? { address: '127.0.0.1', port: 6443 };
    const { clientAuthority } = this.#options;
    await bootstrap(core, [
      ...bootstrapObjects(address, port, firstAddress(ranges.serviceCidr)),
      ...(clientAuthority === undefined ? [] : clientTrust(clientAuthority, this.#options.proxyIdentity?.authority)),
    ]);
    this.#aggregator.start();
    this.#events?.start();
    this.#started = true;
  }

  /** Opens the HTTPS port; resolves with the port once it is open. */
  async listen(options: ListenOptions): Promise<number> {
    const { Listener: Opened } = await import('./http/listener.ts');
    this.#listener = await Opened.open(this.#handler, options);
    this.#endAnnouncing = announceGroups(this.core, (error) => this.#options.onUnexpected?.(error, 'APIServices'));
    return this.#listener.port;
  }

  /** Whether an HTTP client is waiting for the response to a write. */
  get isWriteAwaited(): boolean {
    return this.#requests.inFlight.mutating > 0;
  }

  /**
   * Lets another component of this process GET JSON from an extension API server. Resolves with null if no APIService
   * covers the path.
   */
  readExtension(path: string, user: UserInfo): Promise<unknown> {
    return this.#aggregator.read(path, user);
  }

  /** Registers a function that adds another component's metrics to the API server's metrics. */
  alsoExpose(write: (text: MetricsText) => void): void {
    this.#otherMetrics.push(write);
  }

  /** Lets another component of this process handle the POST requests to `path`. */
  alsoServe(path: string, procedure: Procedure): void {
    this.#procedures.set(path, procedure);
  }

  /** Sets the in-process admission hook that runs last on every write; null removes it. */
  judgeBy(judge: Judge | null): void {
    this.core.webhooks.judge = judge;
  }

  /** Makes the health checks fail because the store no longer accepts writes. */
  reportStoreFailure(): void {
    this.#storeFailed = true;
  }

  /** Ends watches and connections. The store stays open, because the caller owns it. */
  async close(): Promise<void> {
    this.#closing = true;
    this.#endAnnouncing?.();
    this.#events?.stop();
    this.#aggregator.stop();
    this.#customResources.stop();
    this.#verbs.closeStreams();
    await this.#listener?.close();
  }
}
