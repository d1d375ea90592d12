import type { Timer } from '../../base/clock.ts';
import { deepEqual, isRecord } from '../../base/json.ts';
import { rfc3339 } from '../../base/time.ts';
import type { UserInfo } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import { StoreConflict, type Watch } from '../../store/store.ts';
import { type Core, lookup } from '../core.ts';
import type { RemoteGroups, RemoteVersion } from '../discovery/remote.ts';
import { encoder } from '../resources/encode.ts';
import { OnlySimulated } from '../webhooks/transport.ts';
import { type Forwarded, forward, type Link, type RemoteService } from './backend.ts';

const PREFIX = 'apiregistration.k8s.io/apiservices/';
/** The intervals between availability checks: long for an available server, short for an unavailable one. */
const AVAILABLE_INTERVAL_MS = 30_000;
const UNAVAILABLE_INTERVAL_MS = 2_000;
const CHECK_TIMEOUT_MS = 5_000;
const READ_TIMEOUT_MS = 30_000;
const MAX_RESPONSE_MIB = 64;
const SELF: UserInfo = { name: 'system:kube-aggregator', groups: ['system:masters'] };

interface Availability {
  readonly status: 'True' | 'False';
  readonly reason: string;
  readonly message: string;
}

interface Known {
  readonly service: RemoteService;
  availability: Availability | null;
  resources: readonly unknown[];
  timer: Timer | null;
}

const LOCAL: Availability = {
  status: 'True',
  reason: 'Local',
  message: 'Local APIServices are always available',
};
const PASSED: Availability = { status: 'True', reason: 'Passed', message: 'all checks passed' };

/**
 * The availability of an APIService that Perdure serves in place of the extension API server. Perdure does so if that
 * server's pods are simulated and the API group is built in, as metrics.k8s.io is.
 */
const STAND_IN: Availability = {
  status: 'True',
  reason: 'SimulatedPods',
  message: 'the pods of the service are simulated: the API server responds on their behalf',
};

const failed = (reason: string, message: string): Availability => ({ status: 'False', reason, message });

/** The message of a `Status` response. */
function messageOf(body: string): string | null {
  try {
    const status: unknown = JSON.parse(body);
    return isRecord(status) && typeof status.message === 'string' ? status.message : null;
  } catch {
    return null;
  }
}

/**
 * Tracks the API groups that extension API servers serve, like upstream's kube-aggregator. It probes each server
 * periodically, and writes the result to the Available condition of the server's APIService.
 */
export class Aggregator implements RemoteGroups {
  readonly #core: Core;
  readonly #link: Link;
  readonly #known = new Map<string, Known>();
  #watch: Watch | null = null;

  constructor(core: Core, link: Link) {
    this.#core = core;
    this.#link = link;
  }

  start(): void {
    const { store } = this.#core;
    const snapshot = store.list<KubeObject>(PREFIX);
    for (const { value } of snapshot.entries) this.#take(value);
    this.#watch = store.watch<KubeObject>(PREFIX, snapshot.revision, (events) => {
      for (const { type, entry } of events) {
        if (type === 'put') this.#take(entry.value);
        else this.#forget(entry.value);
      }
    });
  }

  stop(): void {
    this.#watch?.stop();
    for (const { timer } of this.#known.values()) timer?.cancel();
    this.#known.clear();
  }

  /** Proxies a request to an extension API server. */
  forward(service: RemoteService, request: Forwarded): ReturnType<typeof forward> {
    return forward(this.#core, this.#link, service, request);
  }

  /** GETs JSON from an extension API server. Returns null if the path is served locally. */
  async read(url: string, user: UserInfo): Promise<unknown> {
    const service = this.find(url);
    if (service === null) return null;
    if (!this.isAvailable(service)) throw new Error('the server is currently unable to handle the request');
    const { code, body } = await this.#get(service, url, user, READ_TIMEOUT_MS);
    if (code === 200) return JSON.parse(body);
    throw new Error(messageOf(body) ?? `the server responded with ${code}`);
  }

  async #get(
    service: RemoteService,
    url: string,
    user: UserInfo,
    timeoutMs: number,
  ): Promise<{ readonly code: number; readonly body: string }> {
    const headers = { accept: 'application/json' };
    const response = await this.forward(service, { method: 'GET', url, headers, body: null, user, timeoutMs });
    const parts: Buffer[] = [];
    let size = 0;
    for await (const part of response as AsyncIterable<Buffer>) {
      size += part.length;
      if (size > MAX_RESPONSE_MIB * 2 ** 20) throw new Error(`the response is larger than ${MAX_RESPONSE_MIB} MiB`);
      parts.push(part);
    }
    return { code: response.statusCode ?? 0, body: Buffer.concat(parts).toString('utf8') };
  }

  /** The APIService for `/apis/GROUP/VERSION/…`; null if the path is served locally. */
  find(path: string): RemoteService | null {
    if (this.#known.size === 0) return null;
    const [, root, group, version] = path.split('/');
    const known = root === 'apis' ? this.#known.get(`${version}.${group}`) : undefined;
    return known === undefined || known.availability === STAND_IN ? null : known.service;
  }

  isAvailable({ metadata }: RemoteService): boolean {
    return this.#known.get(metadata.name!)?.availability?.status === 'True';
  }

  versions(): readonly RemoteVersion[] {
    return [...this.#known.values()]
      .filter(({ availability }) => availability === PASSED)
      .map(({ service: { spec }, resources }) => ({
        group: spec.group,
        version: spec.version,
        groupPriority: spec.groupPriorityMinimum,
        versionPriority: spec.versionPriority,
        resources,
      }));
  }

  #forget({ metadata }: KubeObject): void {
    const known = this.#known.get(metadata.name!);
    known?.timer?.cancel();
    if (this.#known.delete(metadata.name!)) this.#core.kinds.touch();
  }

  #take(object: KubeObject): void {
    const service = object as RemoteService;
    const before = this.#known.get(object.metadata.name!);
    if (service.spec.service === undefined || service.spec.service === null) {
      this.#forget(object);
      void this.#report(object, LOCAL);
      return;
    }
    // Ignore status-only updates, which this server writes itself.
    if (before !== undefined && deepEqual(before.service.spec, service.spec)) return;
    before?.timer?.cancel();
    // Keep the previous availability until the next probe, so that an edit to the APIService, such as a new priority,
    // does not interrupt clients.
    const { availability = null, resources = [] } = before ?? {};
    const known: Known = { service, availability, resources, timer: null };
    this.#known.set(object.metadata.name!, known);
    void this.#check(known);
  }

  async #check(known: Known): Promise<void> {
    const name = known.service.metadata.name!;
    const availability = await this.#probe(known);
    if (this.#known.get(name) !== known || this.#watch === null) return;
    const changed = (known.availability === PASSED) !== (availability === PASSED);
    known.availability = availability;
    if (changed) this.#core.kinds.touch();
    await this.#report(known.service, availability);
    const wait = availability.status === 'True' ? AVAILABLE_INTERVAL_MS : UNAVAILABLE_INTERVAL_MS;
    known.timer = this.#core.clock.setTimer(wait, () => void this.#check(known));
  }

  async #probe(known: Known): Promise<Availability> {
    const { group, version, service } = known.service.spec;
    const { namespace, name } = service!;
    if (lookup(this.#core, 'services', '', namespace, name) === null) {
      return failed('ServiceNotFound', `service/${name} in "${namespace}" is not present`);
    }
    const url = `/apis/${group}/${version}`;
    try {
      const { code, body } = await this.#get(known.service, url, SELF, CHECK_TIMEOUT_MS);
      if (code < 200 || code >= 300) throw new Error(`bad status from https://${name}.${namespace}.svc${url}: ${code}`);
      const list: unknown = JSON.parse(body);
      known.resources = isRecord(list) && Array.isArray(list.resources) ? list.resources : [];
      return PASSED;
    } catch (error) {
      if (error instanceof OnlySimulated) {
        if (this.#core.kinds.hasVersion(group, version)) return STAND_IN;
        return failed(
          STAND_IN.reason,
          `the pods of service/${name} in "${namespace}" are simulated and cannot respond`,
        );
      }
      const why = error instanceof Error ? error.message : String(error);
      if (/no endpoints available/.test(why)) {
        return failed('MissingEndpoints', `endpoints for service/${name} in "${namespace}" have no addresses`);
      }
      const where = `https://${name}.${namespace}.svc:${service!.port ?? 443}${url}`;
      return failed('FailedDiscoveryCheck', `failing or missing response from ${where}: ${why}`);
    }
  }

  async #report({ metadata }: KubeObject, availability: Availability): Promise<void> {
    const { store, clock } = this.#core;
    const key = `${PREFIX}${metadata.name}`;
    const entry = store.getPending<KubeObject>(key);
    const kind = this.#core.kinds.find('apiregistration.k8s.io', 'v1', 'apiservices');
    if (entry === null || kind === null || entry.value.metadata.uid !== metadata.uid) return;
    const conditions: readonly Record<string, unknown>[] = entry.value.status?.conditions ?? [];
    const before = conditions.find(({ type }) => type === 'Available');
    const { status, reason, message } = availability;
    if (before?.status === status && before.reason === reason && before.message === message) return;
    const time = before?.status === status ? before.lastTransitionTime : rfc3339(clock.now());
    const condition = { type: 'Available', status, lastTransitionTime: time, reason, message };
    const next = {
      ...entry.value,
      status: { ...entry.value.status, conditions: [...conditions.filter((one) => one !== before), condition] },
    };
    try {
      await store.put<KubeObject>(key, { kind: 'revision', revision: entry.revision }, encoder(kind, next));
    } catch (error) {
      // A conflict means that the APIService was written concurrently, and can be ignored. That write triggers a watch
      // event, and the next availability check writes the condition again.
      if (!(error instanceof StoreConflict)) throw error;
    }
  }
}
