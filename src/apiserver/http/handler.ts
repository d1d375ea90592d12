import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { pathSegment } from '../../base/names.ts';
import { quote } from '../../schema/field-errors.ts';
import type { UserInfo } from '../../schema/kind.ts';
import { badRequest, forbidden, isStatus, StatusError } from '../../schema/status.ts';
import { impersonated } from '../authentication/impersonation.ts';
import { type AccessRequest, refusalText } from '../authorization/attributes.ts';
import type { Rbac } from '../authorization/rbac.ts';
import type { Core } from '../core.ts';
import { subresourcesOf, verbsOf } from '../discovery/resource-list.ts';
import type { RequestObserver } from '../metrics/request-observer.ts';
import type { ServedKind } from '../registry.ts';
import { type RequestInfo, requestInfo } from '../request-info.ts';
import { refuseUpgrade } from '../streaming/http-answer.ts';
import type { Exchange } from './exchange.ts';
import type { Identity } from './identity.ts';
import type { NonResourceHandler } from './non-resource.ts';
import { checkTimeout } from './query.ts';
import type { ApiRequest } from './request.ts';
import { noSuchResource, notAllowed, type ResourceHandler } from './resource-handler.ts';
import { type CommonHeaders, sendStatus, sendText, statusOf, Warnings } from './respond.ts';
import { type StreamingHandler, UPGRADES } from './streaming-handler.ts';

interface HandlerParts {
  readonly core: Core;
  readonly identity: Identity;
  readonly rbac: Rbac;
  readonly common: CommonHeaders;
  readonly resources: ResourceHandler;
  readonly nonResources: NonResourceHandler;
  readonly streaming: StreamingHandler;
  readonly observer: RequestObserver;
  /** Proxies a request for an aggregated API; returns null if the path is served locally. */
  remote(request: ApiRequest): Promise<void> | null;
  /** Called for exceptions other than StatusError. These are server bugs, which the client sees as an internal error. */
  onUnexpected(error: unknown, request: string): void;
}

const SWITCHING_PROTOCOLS = 101;
const NO_QUERY = new URLSearchParams();
/** The HTTP methods that resource URLs generally do not support. */
const SILENT_METHODS: ReadonlySet<string> = new Set(['HEAD', 'OPTIONS', 'TRACE', 'CONNECT']);

/** The methods in SILENT_METHODS that are allowed on the proxy subresource, which forwards them. */
const PROXIED_METHODS: ReadonlySet<string> = new Set(['HEAD', 'OPTIONS']);

/** The request pipeline: parse the request info, authenticate, authorize, then dispatch to a handler. */
export class RequestHandler {
  readonly #parts: HandlerParts;

  constructor(parts: HandlerParts) {
    this.#parts = parts;
  }

  async handle(exchange: Exchange): Promise<void> {
    const warnings = new Warnings();
    let answered: (() => void) | null = null;
    try {
      const request = this.#request(exchange, warnings);
      answered = this.#parts.observer.begin(exchange, request.info);
      if (request.query.size > 0 && !isLongRunning(request.info)) checkTimeout(request.query);
      const user = this.#parts.identity.of(exchange);
      request.user = user instanceof Promise ? await user : user;
      this.#authorizeRequest(request);
      const elsewhere = this.#parts.remote(request);
      if (elsewhere !== null) await elsewhere;
      else if (request.info.resourceRequest) await this.#resource(request);
      else await this.#parts.nonResources.handle(request);
    } catch (error) {
      if (!(error instanceof StatusError)) this.#parts.onUnexpected(error, `${exchange.method} ${exchange.url}`);
      sendStatus(exchange, this.#parts.common.make('application/json', warnings), statusOf(blameName(error)));
    }
    answered?.();
  }

  /** Handles an HTTP/1.1 upgrade. Exec, attach and port-forward take over the socket; other GET requests are handled as usual. */
  async upgrade(exchange: Exchange, message: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    try {
      const request = this.#request(exchange, new Warnings());
      if (exchange.method === 'GET' && !UPGRADES.has(request.info.subresource)) return await this.handle(exchange);
      const user = this.#parts.identity.of(exchange);
      request.user = user instanceof Promise ? await user : user;
      this.#authorizeRequest(request);
      const kind = request.info.resourceRequest ? this.#kindOf(request.info) : null;
      if (kind === null) throw noSuchResource();
      if (request.info.verb === 'get') this.#require(request, 'create');
      exchange.code = SWITCHING_PROTOCOLS;
      this.#parts.observer.begin(exchange, request.info)();
      await this.#parts.streaming.upgrade(kind, request, message, socket, head);
    } catch (error) {
      exchange.code = statusOf(error).code ?? 500;
      refuseUpgrade(socket, error);
    }
  }

  #request(exchange: Exchange, warnings: Warnings): ApiRequest & { user: UserInfo } {
    const { url } = exchange;
    const mark = url.indexOf('?');
    const path = mark < 0 ? url : url.slice(0, mark);
    const query = mark < 0 ? NO_QUERY : new URLSearchParams(url.slice(mark + 1));
    const info = requestInfo(exchange.method, path, query);
    const request = {
      exchange,
      info,
      query,
      warnings,
      user: { name: '', groups: [] } as UserInfo,
      headers: (contentType: string) => this.#parts.common.make(contentType, warnings),
      authorize: (verb: string, resource: { group: string; resource: string; subresource: string; name: string }) =>
        this.#check({ ...accessOf(info, request.user), verb, ...resource }),
    };
    return request;
  }

  #authorizeRequest(request: ApiRequest & { user: UserInfo }): void {
    const { info, exchange } = request;
    const { user: _user, ...attributes } = accessOf(info, request.user);
    request.user = impersonated(
      request.user,
      exchange.headers,
      attributes,
      (access) => this.#parts.rbac.authorize(access).allowed,
    );
    this.#check(accessOf(info, request.user));
  }

  #check(access: AccessRequest): void {
    const verdict = this.#parts.rbac.authorize(access);
    if (verdict.allowed) return;
    const text = refusalText(access, verdict.reason);
    if (!access.resourceRequest) throw new StatusError(403, 'Forbidden', `forbidden: ${text}`, {});
    throw forbidden({ group: access.group, resource: access.resource }, access.name, text);
  }

  #require(request: ApiRequest, verb: string): void {
    this.#check({ ...accessOf(request.info, request.user), verb });
  }

  #kindOf(info: RequestInfo): ServedKind | null {
    return this.#parts.core.kinds.find(info.group, info.version, info.resource);
  }

  async #resource(request: ApiRequest): Promise<void> {
    const { info, exchange } = request;
    const kind = this.#kindOf(info);
    if (kind === null || (kind.custom !== null && isOutOfScope(kind, info))) {
      const { kinds } = this.#parts.core;
      if (kinds.all().some(({ custom, definition }) => custom === null && definition.group === info.group))
        throw noSuchResource();
      sendText(exchange, request.headers('text/plain'), 404, '404 page not found\n');
      return;
    }
    this.#checkScope(kind, info);
    const sub = info.subresource === '' ? null : subresourcesOf(kind).find(([name]) => name === info.subresource)?.[1];
    const takesRest = info.subresource === 'proxy' || kind.custom !== null;
    if (sub === undefined || (info.rest !== '' && !takesRest)) throw noSuchResource();
    if (info.subresource !== 'proxy' || !PROXIED_METHODS.has(exchange.method)) {
      const allowed = sub === null ? allowedOnMain(kind, info) : sub.verbs.includes(info.verb);
      const silent = SILENT_METHODS.has(exchange.method) && !(exchange.method === 'HEAD' && kind.custom !== null);
      if (!allowed || silent) throw notAllowed();
    }
    if (kind.definition.deprecation !== undefined) request.warnings.add(kind.definition.deprecation);
    if (sub !== null && (await this.#parts.streaming.handle(kind, request))) return;
    await this.#parts.resources.handle(kind, request);
  }

  /**
   * Throws 404 if the URL does not fit the kind's scope. The URL of a cluster-scoped kind must not have a namespace.
   * The URL of a namespaced object must have one.
   */
  #checkScope(kind: ServedKind, info: RequestInfo): void {
    if (info.namespace === '.' || info.namespace === '..') {
      throw new StatusError(500, '', `invalid key: "/${info.resource}/${info.namespace}"`);
    }
    if (info.name.includes('/') && info.subresource !== 'proxy') throw noSuchResource();
    const isNamespace = kind.prefix === 'core/namespaces/' && info.namespace === info.name;
    if (!kind.definition.namespaced && info.namespace !== '' && !isNamespace) throw noSuchResource();
    const single = info.verb !== 'list' && info.verb !== 'watch' && info.name !== '';
    if (kind.definition.namespaced && info.namespace === '' && single) throw noSuchResource();
    // A kind without the `get` verb, such as TokenReview, can only be created. It has no URL for a single object and no
    // all-namespaces URL, so both get a 404.
    const outside = kind.definition.namespaced && info.namespace === '';
    if ((single || outside) && !verbsOf(kind).includes('get')) throw noSuchResource();
  }
}

/**
 * Whether the request does not fit a custom resource's scope. A namespaced resource needs a namespace for every verb
 * except list and watch. A cluster-scoped resource never takes a namespace.
 */
const isOutOfScope = ({ definition }: ServedKind, { namespace, verb }: RequestInfo): boolean =>
  definition.namespaced ? namespace === '' && verb !== 'list' && verb !== 'watch' : namespace !== '';

/**
 * Converts a NotFound error to BadRequest if the object's name is not a valid path segment, as upstream does. Other
 * errors are returned unchanged.
 */
function blameName(error: unknown): unknown {
  const name = isStatus(error, 'NotFound') ? error.status.details?.name : undefined;
  const messages = pathSegment(name ?? '');
  if (name === undefined || messages.length === 0) return error;
  return badRequest(`Name parameter invalid: ${quote(name)}: ${messages.join(';')}`);
}

const isLongRunning = ({ verb, subresource }: RequestInfo): boolean =>
  verb === 'watch' || subresource === 'log' || subresource === 'proxy' || UPGRADES.has(subresource);

function allowedOnMain(kind: ServedKind, info: RequestInfo): boolean {
  if (!verbsOf(kind).includes(info.verb as never)) return false;
  // A POST needs a collection URL, and a PUT or PATCH needs an object name. For a custom resource, a PUT or PATCH
  // without a name passes this check and is rejected later with 400.
  if (info.verb === 'create') return info.name === '' && (!kind.definition.namespaced || info.namespace !== '');
  if (info.verb === 'update' || info.verb === 'patch') return info.name !== '' || kind.custom !== null;
  return info.verb !== 'deletecollection' || !kind.definition.namespaced || info.namespace !== '';
}

function accessOf(info: RequestInfo, user: UserInfo): AccessRequest {
  const { verb, resourceRequest, group, resource, subresource, namespace, name, path } = info;
  return { user, verb, resourceRequest, group, resource, subresource, namespace, name, path };
}
