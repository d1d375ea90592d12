import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { randomInt } from '../../base/random.ts';
import { noteStreamed } from '../../base/streamed-bytes.ts';
import type { KubeObject } from '../../schema/object.ts';
import { badRequest, notFound, StatusError } from '../../schema/status.ts';
import { type Core, lookup, lookupAll } from '../core.ts';
import { admitAction } from '../policies/actions.ts';
import type { ServedKind } from '../registry.ts';
import type { Resources } from '../resources/resources.ts';
import { connectOptions } from '../streaming/connect-options.ts';
import type { NodeDirectory, NodeEndpoint } from '../streaming/node-endpoint.ts';
import type { StreamingSubresource } from '../streaming/upgrade.ts';
import { sendBody } from './list-body.ts';
import { LOG_BYTES } from './messages.ts';
import { negotiate } from './negotiation.ts';
import type { ApiRequest } from './request.ts';
import { noSuchResource } from './resource-handler.ts';
import { sendText } from './respond.ts';

/** Subresources that are served over an upgraded connection. */
export const UPGRADES: ReadonlySet<string> = new Set(['exec', 'attach', 'portforward']);

/** Serves the subresources that connect to a node: log, exec, attach, port-forward and proxy. Their code is loaded on first use. */
export class StreamingHandler {
  readonly #core: Core;
  readonly #resources: Resources;
  readonly #nodes: NodeDirectory;

  constructor(core: Core, resources: Resources, nodes: NodeDirectory) {
    this.#core = core;
    this.#resources = resources;
    this.#nodes = nodes;
  }

  /** Returns true if the request was for one of these subresources and has been handled. */
  async handle(kind: ServedKind, request: ApiRequest): Promise<boolean> {
    const { subresource } = request.info;
    if (subresource === 'proxy' || (kind.definition.kind === 'Pod' && UPGRADES.has(subresource))) {
      await this.#admit(kind, request);
    }
    if (subresource === 'proxy') {
      await this.#proxy(kind, request);
      return true;
    }
    if (kind.definition.kind !== 'Pod') return false;
    if (subresource === 'log') {
      await this.#log(kind, request);
      return true;
    }
    if (!UPGRADES.has(subresource)) return false;
    const { withoutUpgrade } = await import('../streaming/upgrade.ts');
    const pod = this.#pod(kind, request);
    try {
      throw withoutUpgrade({
        pod,
        subresource: subresource as StreamingSubresource,
        query: request.query,
        endpoint: this.#endpoint(pod, request),
      });
    } catch (error) {
      throw this.#missingNodeError(pod, error);
    }
  }

  /** Serves an upgrade request on its socket. Throws if the subresource does not support upgrades. */
  async upgrade(
    kind: ServedKind,
    request: ApiRequest,
    message: IncomingMessage,
    socket: Duplex,
    head: Buffer,
  ): Promise<void> {
    const { subresource } = request.info;
    if (kind.definition.kind !== 'Pod' || !UPGRADES.has(subresource))
      throw badRequest('unable to upgrade this request');
    await this.#admit(kind, request);
    const { handleUpgrade } = await import('../streaming/upgrade.ts');
    const pod = this.#pod(kind, request);
    await handleUpgrade({
      pod,
      subresource: subresource as StreamingSubresource,
      query: request.query,
      endpoint: this.#endpoint(pod, request),
      request: message,
      socket,
      head,
      clock: this.#core.clock,
    });
  }

  /** Runs CONNECT admission (policies and webhooks) before the connection is made. */
  async #admit(kind: ServedKind, { info, query, user, warnings }: ApiRequest): Promise<void> {
    const { namespace, name, subresource, rest } = info;
    const object = connectOptions(kind.definition.kind, subresource, rest, query);
    const as = { group: '', version: 'v1', kind: object.kind as string };
    const warn = (text: string): void => warnings.add(text);
    await admitAction(
      this.#core,
      { kind, namespace, name, subresource, user, dryRun: false, warn },
      'CONNECT',
      as,
      object,
    );
  }

  #pod(kind: ServedKind, request: ApiRequest): KubeObject {
    return this.#resources.get(kind, request.info.namespace, request.info.name).value;
  }

  /**
   * Replaces a 500 error with a 404 if the pod's node does not exist. The message copies an upstream quirk: it reads
   * `pods "NODE" not found`.
   */
  #missingNodeError(pod: KubeObject, error: unknown): unknown {
    const node: string = pod.spec?.nodeName ?? '';
    const missing =
      error instanceof StatusError &&
      error.code === 500 &&
      node !== '' &&
      lookup(this.#core, 'nodes', '', '', node) === null;
    return missing ? notFound({ group: '', resource: 'pods' }, node) : error;
  }

  #endpoint(pod: KubeObject, { user }: ApiRequest): NodeEndpoint | null {
    const node: string = pod.spec?.nodeName ?? '';
    return node === '' ? null : this.#nodes(node, user.name);
  }

  async #log(kind: ServedKind, request: ApiRequest): Promise<void> {
    negotiate(request.exchange.headers.accept?.replace('text/plain', '*/*'), { tables: false, protobuf: true });
    const { handleLog, parseLogOptions } = await import('../streaming/logs.ts');
    // Parse the options first, so that their error is reported even if the pod does not exist.
    parseLogOptions(request.query, request.info.name);
    const pod = this.#pod(kind, request);
    const stream = await handleLog({ pod, query: request.query, endpoint: this.#endpoint(pod, request) }).catch(
      (error: unknown) => {
        throw this.#missingNodeError(pod, error);
      },
    );
    const { exchange } = request;
    if (stream === null) {
      const headers = request.headers('text/plain');
      delete headers['content-type'];
      exchange.respond(204, headers, null);
      return;
    }
    const out = exchange.stream(200, request.headers('text/plain'), LOG_BYTES);
    exchange.onClose(() => stream.destroy());
    stream.on('data', (chunk: Buffer) => {
      noteStreamed(chunk.length);
      if (out.write(chunk)) return;
      stream.pause();
      out.drained(() => stream.resume());
    });
    stream.once('end', () => out.end());
    stream.once('error', () => out.destroy());
  }

  async #proxy(kind: ServedKind, request: ApiRequest): Promise<void> {
    const { handleProxy, parseProxyName, placeOf, splitPath, throughProxy } = await import('../streaming/proxy.ts');
    const { Links } = await import('../streaming/links.ts');
    const address = parseProxyName(request.info.name);
    if (address === null) throw badRequest(`invalid proxy name ${JSON.stringify(request.info.name)}`);
    if (kind.definition.kind === 'Node') return this.#nodePage(kind, request, address.name);
    const target =
      kind.definition.kind === 'Service'
        ? this.#serviceTarget(request, address)
        : this.#podTarget(kind, request, address);
    placeOf(target.pod);
    const { exchange } = request;
    const [path = '', ...query] = exchange.url.split(/(?=\?)/);
    const [prefix, rest] = splitPath(path);
    if (rest === '' && (exchange.method === 'GET' || exchange.method === 'HEAD')) {
      // Redirect to add a trailing slash, so that relative links resolve under the proxy path (apimachinery pkg/util/proxy).
      exchange.respond(301, { location: [`${path}/`, ...query].join('') }, null);
      return;
    }
    const answer = await handleProxy({
      method: exchange.method,
      path: [rest === '' ? '/' : rest, ...query].join(''),
      headers: exchange.headers,
      body: exchange.input,
      pod: target.pod,
      port: target.port,
      secure: address.scheme === 'https',
      endpoint: this.#endpoint(target.pod, request),
    });
    const links = new Links(prefix, [answer.host, String(exchange.headers.host ?? '')]);
    const { headers, body } = throughProxy(answer, links, exchange.method);
    const out = exchange.stream(answer.code, headers);
    exchange.onClose(() => answer.body.destroy());
    body.on('data', (chunk: Buffer) => {
      noteStreamed(chunk.length);
      if (out.write(chunk)) return;
      body.pause();
      out.drained(() => body.resume());
    });
    body.once('end', () => out.end());
    body.once('error', () => out.destroy());
    answer.body.once('error', () => out.destroy());
  }

  /** Serves nodes/proxy, which upstream forwards to the kubelet's port. */
  async #nodePage(kind: ServedKind, request: ApiRequest, name: string): Promise<void> {
    const { exchange, info } = request;
    this.#resources.get(kind, '', name);
    const endpoint = this.#nodes(name);
    if (endpoint === null) {
      const why = `no kubelet in this control plane serves node ${JSON.stringify(name)}`;
      throw new StatusError(503, 'ServiceUnavailable', `error trying to reach service: ${why}`);
    }
    if (exchange.method !== 'GET' && exchange.method !== 'HEAD') {
      sendText(exchange, request.headers('text/plain'), 405, '405: Method Not Allowed\n');
      return;
    }
    const page = await endpoint.page(info.rest === '' ? '/' : info.rest);
    if (page === null) sendText(exchange, request.headers('text/plain'), 404, '404 page not found\n');
    else sendBody(exchange, request.headers(page.contentType), page.code, Buffer.from(page.body));
  }

  #podTarget(
    kind: ServedKind,
    request: ApiRequest,
    address: { name: string; port: string },
  ): { pod: KubeObject; port: number } {
    if (kind.definition.kind !== 'Pod') throw noSuchResource();
    const pod = this.#resources.get(kind, request.info.namespace, address.name).value;
    const declared: number | undefined = pod.spec?.containers?.[0]?.ports?.[0]?.containerPort;
    const port = address.port === '' ? (declared ?? 80) : Number(address.port);
    if (!Number.isInteger(port)) throw badRequest(`invalid port ${JSON.stringify(address.port)}`);
    return { pod, port };
  }

  /** Picks a random ready endpoint of the Service. */
  #serviceTarget(request: ApiRequest, address: { name: string; port: string }): { pod: KubeObject; port: number } {
    const { core } = { core: this.#core };
    const namespace = request.info.namespace;
    const service = this.#resources.get(core.kinds.find('', 'v1', 'services')!, namespace, address.name).value;
    const slices = lookupAll(core, 'endpointslices', 'discovery.k8s.io', namespace).filter(
      (slice) => slice.metadata.labels?.['kubernetes.io/service-name'] === address.name,
    );
    const wanted = (service.spec?.ports ?? []).find(
      (port: { name?: string; port: number }) =>
        address.port === '' || port.name === address.port || String(port.port) === address.port,
    );
    const found = slices.flatMap((slice) => {
      const port = (slice.ports ?? []).find((p: { name?: string }) => (p.name ?? '') === (wanted?.name ?? ''));
      if (port === undefined) return [];
      return (slice.endpoints ?? [])
        .filter(
          (e: { conditions?: { ready?: boolean }; targetRef?: object }) => e.conditions?.ready !== false && e.targetRef,
        )
        .map((e: { targetRef: { name: string } }) => ({ name: e.targetRef.name, port: port.port as number }));
    });
    if (found.length === 0) {
      throw new StatusError(
        503,
        'ServiceUnavailable',
        `no endpoints available for service ${JSON.stringify(request.info.name)}`,
      );
    }
    const picked = found[randomInt(core.random, found.length)]!;
    const pod = this.#resources.get(core.kinds.find('', 'v1', 'pods')!, namespace, picked.name).value;
    return { pod, port: picked.port };
  }
}
