import { type JsonRecord, parsedObject } from '../../base/json.ts';
import { METRICS_TYPE } from '../../base/prometheus.ts';
import { badRequest, StatusError } from '../../schema/status.ts';
import type { TokenIssuer } from '../authentication/service-account-tokens.ts';
import type { Discovery } from '../discovery/discovery.ts';
import { VERSION } from '../discovery/version.ts';
import type { MetricsPages } from '../metrics/server-metrics.ts';
import type { KindRegistry, ServedKind } from '../registry.ts';
import { readBody } from './exchange.ts';
import { type HealthState, health } from './health.ts';
import { ISSUER_PATHS, issuerPage, KEYS_PATH, KEYS_TYPE } from './issuer-pages.ts';
import { sendBody } from './list-body.ts';
import { checkRouted, negotiate, wantsPretty } from './negotiation.ts';
import type { OpenApiHandler } from './open-api.ts';
import type { ApiRequest } from './request.ts';
import { notAllowed, sendValue } from './resource-handler.ts';
import { sendText } from './respond.ts';

const NOT_FOUND = '404 page not found\n';
const OBJECT_METRICS = '/metrics/objects';
const SCRAPE_TARGETS = '/metrics/targets';

/**
 * Handles a POST of a JSON object to a non-resource URL. RBAC authorizes the request like any other non-resource
 * request.
 */
export type Procedure = (request: JsonRecord) => Promise<unknown>;

/** Serves the non-resource paths: discovery, OpenAPI, version, health and metrics. */
export class NonResourceHandler {
  readonly #discovery: Discovery;
  readonly #kinds: KindRegistry;
  readonly #healthState: HealthState;
  readonly #metrics: MetricsPages;
  /** The issuer of service account tokens; null if tokens are not enabled. */
  readonly #issuer: TokenIssuer | null;
  readonly #procedures: ReadonlyMap<string, Procedure>;
  #openApi: Promise<OpenApiHandler> | undefined;

  constructor(
    discovery: Discovery,
    kinds: KindRegistry,
    healthState: HealthState,
    metrics: MetricsPages,
    issuer: TokenIssuer | null,
    procedures: ReadonlyMap<string, Procedure>,
  ) {
    this.#procedures = procedures;
    this.#issuer = issuer;
    this.#discovery = discovery;
    this.#kinds = kinds;
    this.#healthState = healthState;
    this.#metrics = metrics;
  }

  async handle(request: ApiRequest): Promise<void> {
    const { exchange, info, query } = request;
    const path = info.path;
    const answered = health(path, query, this.#healthState);
    if (answered !== null) {
      sendText(exchange, request.headers('text/plain'), answered.code, answered.text);
      return;
    }
    const procedure = exchange.method === 'POST' ? this.#procedures.get(path) : undefined;
    if (procedure !== undefined) return this.#call(request, procedure);
    if (this.#isRouted(path)) {
      if (exchange.method !== 'GET') throw notAllowed();
      checkRouted(
        exchange.headers.accept,
        path.startsWith('/api') ? undefined : [path === KEYS_PATH ? KEYS_TYPE : 'application/json'],
      );
    }
    if (path === '/version' || path === '/version/') {
      exchange.respond(200, request.headers('application/json'), Buffer.from(JSON.stringify(VERSION, null, 2)));
    } else if (path === '/metrics' || path === OBJECT_METRICS) {
      const text = path === OBJECT_METRICS ? await this.#metrics.objects() : await this.#metrics.own();
      sendBody(exchange, request.headers(METRICS_TYPE), 200, Buffer.from(text));
    } else if (path === SCRAPE_TARGETS) {
      const body = Buffer.from(await this.#metrics.targets(exchange.host));
      sendBody(exchange, request.headers('application/json'), 200, body);
    } else if (path === '/') this.#root(request);
    else if (path.startsWith('/openapi/')) (await this.#openApiHandler()).handle(request);
    else if (!this.#answerForIssuer(request)) this.#discover(request);
  }

  /**
   * Whether to check the HTTP method and Accept header for this path. Upstream checks them only for the paths that are
   * registered with its REST router.
   */
  #isRouted(path: string): boolean {
    const [root = '', group, version, ...rest] = path.split('/').filter((part) => part !== '');
    if (ISSUER_PATHS.includes(path)) return true;
    if (root === 'version') return group === undefined;
    if (root === 'api') return version === undefined && (group ?? 'v1') === 'v1';
    if (root === 'apis' && group === 'apiregistration.k8s.io' && version === undefined) return true;
    const served = ({ custom, definition }: ServedKind): boolean =>
      custom === null && definition.group === group && definition.version === version;
    return root === 'apis' && rest.length === 0 && this.#kinds.all().some(served);
  }

  async #call({ exchange, headers }: ApiRequest, procedure: Procedure): Promise<void> {
    const body = parsedObject<JsonRecord>((await readBody(exchange)).toString());
    if (body === null) throw badRequest('the request body must be a JSON object');
    exchange.respond(200, headers('application/json'), Buffer.from(JSON.stringify(await procedure(body))));
  }

  #answerForIssuer({ exchange, info, headers }: ApiRequest): boolean {
    const page = this.#issuer === null ? null : issuerPage(info.path, exchange.host, this.#issuer);
    if (page === null) return false;
    const common = { ...headers(page.contentType), 'cache-control': 'public, max-age=3600' };
    exchange.respond(200, common, Buffer.from(page.body));
    return true;
  }

  #root(request: ApiRequest): void {
    const groups = this.#kinds.all().map((kind) => kind.apiVersion);
    const paths = new Set([
      '/api',
      '/api/v1',
      '/apis',
      '/healthz',
      '/livez',
      '/metrics',
      OBJECT_METRICS,
      SCRAPE_TARGETS,
      '/openapi/v2',
      '/openapi/v3',
      '/readyz',
      '/version',
      ...(this.#issuer === null ? [] : ISSUER_PATHS),
    ]);
    for (const version of groups) {
      if (!version.includes('/')) continue;
      paths.add(`/apis/${version.slice(0, version.indexOf('/'))}`);
      paths.add(`/apis/${version}`);
    }
    sendValue(request, 200, { paths: [...paths].sort() }, negotiate(undefined));
  }

  /** Loads the OpenAPI documents and their descriptions on the first request. */
  #openApiHandler(): Promise<OpenApiHandler> {
    this.#openApi ??= import('./open-api.ts').then(({ OpenApiHandler }) => new OpenApiHandler(this.#kinds));
    return this.#openApi;
  }

  #discover(request: ApiRequest): void {
    const { exchange, info } = request;
    const answer = this.#discovery.answer(info.path, exchange.headers.accept, exchange.host);
    if (answer === null) {
      this.#unknown(request);
      return;
    }
    const headers = request.headers(answer.contentType);
    if (answer.etag !== null) {
      headers.etag = answer.etag;
      headers.vary = 'Accept';
      headers['cache-control'] = 'public';
      if (exchange.headers['if-none-match'] === answer.etag) {
        exchange.respond(304, headers, null);
        return;
      }
    }
    const format = wantsPretty(negotiate(undefined), request.query.get('pretty'), exchange.headers['user-agent']);
    const body = format ? Buffer.from(`${JSON.stringify(JSON.parse(answer.body.toString()), null, 2)}\n`) : answer.body;
    sendBody(exchange, headers, 200, body);
  }

  /**
   * Responds with 404 to an unknown path. The body is a NotFound Status if the path is under `/api`, `/version` or a
   * served API group (for example `/apis/apps/v9`). Otherwise the body is plain text.
   */
  #unknown(request: ApiRequest): void {
    const [root, group = ''] = request.info.path.split('/').filter((part) => part !== '');
    if (root === 'api' || root === 'version' || (root === 'apis' && group !== '' && this.#kinds.hasGroup(group))) {
      throw new StatusError(404, 'NotFound', 'the server could not find the requested resource', {});
    }
    sendText(request.exchange, request.headers('text/plain'), 404, NOT_FOUND);
  }
}
