import type { KubeObject } from '../../schema/object.ts';
import { badRequest, StatusError } from '../../schema/status.ts';
import type { Answer, Call } from '../call.ts';
import { lookupAll } from '../core.ts';
import { objectKey, type ServedKind, storePrefix } from '../registry.ts';
import { BINDING } from '../resources/binding.ts';
import { EVICTION } from '../resources/eviction.ts';
import type { Listing } from '../resources/list.ts';
import {
  checkListQuery,
  legacyWatchQuery,
  listRevision,
  tooLargeRevision,
  watchRevision,
} from '../resources/list-options.ts';
import type { Resources } from '../resources/resources.ts';
import { SCALE } from '../resources/scale.ts';
import { TOKEN_REQUEST } from '../resources/token-request.ts';
import { ready, servedBytes, toServed } from '../resources/versions.ts';
import type { NodeDirectory } from '../streaming/node-endpoint.ts';
import type { UsageMeter } from '../usage/meter.ts';
import { formatOfBody, parsePatch, parseRequest, patchKindOf } from './body.ts';
import { deleteOptions } from './delete-options.ts';
import { type Exchange, readBody } from './exchange.ts';
import type { FlushQueue } from './flush.ts';
import { ListBody, sendBody, sendChunks } from './list-body.ts';
import { JSON_EVENTS, PROTOBUF_EVENTS } from './messages.ts';
import { checkStreamable, type Format, isTyped, negotiate, wantsPretty } from './negotiation.ts';
import { PROTOBUF_TYPE, protobufBody, protobufList } from './protobuf-body.ts';
import { listQuery, managerOf, type WriteQuery, writeQuery } from './query.ts';
import type { ApiRequest } from './request.ts';
import { includeObjectOf, rejectFormatMismatch, transformList, transformObject } from './transforms.ts';
import { framerOf } from './watch-frames.ts';
import { WatchStream, watchStart } from './watch-stream.ts';
import { YAML_TYPE, yamlBody } from './yaml-body.ts';

const PODS = storePrefix('', 'pods');
const JSON_TYPE = 'application/json';
const BODY_KINDS = { scale: SCALE, binding: BINDING, eviction: EVICTION, token: TOKEN_REQUEST } as const;

export function notAllowed(): StatusError {
  return new StatusError(
    405,
    'MethodNotAllowed',
    'the server does not allow this method on the requested resource',
    {},
  );
}

export function noSuchResource(): StatusError {
  return new StatusError(404, 'NotFound', 'the server could not find the requested resource', {});
}

/** Serves the resource verbs over HTTP: parses parameters and bodies, calls `Resources`, and writes the negotiated format. */
export class ResourceHandler {
  readonly #resources: Resources;
  readonly #flushes: FlushQueue;
  readonly #nodes: NodeDirectory;
  readonly #streams = new Set<WatchStream>();

  constructor(resources: Resources, flushes: FlushQueue, nodes: NodeDirectory) {
    this.#resources = resources;
    this.#flushes = flushes;
    this.#nodes = nodes;
  }

  async handle(kind: ServedKind, request: ApiRequest): Promise<void> {
    const { verb } = request.info;
    if (verb === 'patch') patchKindOf(request.exchange.headers['content-type'], kind);
    if ((verb === 'update' || verb === 'patch') && request.info.name === '') throw badRequest('name must be provided');
    // Check the Accept header first, so that a request that ends in a 406 error does not write anything.
    formatFor(kind, request);
    const measured = this.#resources.measured(kind);
    if (measured !== null) return this.#measure(measured, kind, request);
    if (verb === 'get') return this.#get(kind, request);
    if (verb === 'list') return this.#list(kind, request);
    if (verb === 'watch') return this.#watch(kind, request);
    if (verb === 'create') return this.#create(kind, request);
    if (verb === 'update') return this.#update(kind, request);
    if (verb === 'patch') return this.#patch(kind, request);
    if (verb === 'delete') return this.#delete(kind, request);
    if (verb === 'deletecollection') return this.#deleteCollection(kind, request);
    throw notAllowed();
  }

  /** Ends all watches at shutdown. */
  closeStreams(): void {
    for (const stream of this.#streams) stream.end();
  }

  async #measure(meter: UsageMeter, kind: ServedKind, request: ApiRequest): Promise<void> {
    const { verb, namespace, name } = request.info;
    if (verb === 'get') {
      const { value, bytes } = await meter.get(kind, namespace, name);
      this.#send(kind, request, { code: 200, object: value, bytes });
    } else if (verb === 'list') {
      this.#sendList(kind, request, await meter.list(kind, namespace, listQuery(request.query)));
    } else throw notAllowed();
  }

  async #get(kind: ServedKind, request: ApiRequest): Promise<void> {
    const { info, query } = request;
    const { core } = this.#resources;
    if (query.has('resourceVersion')) {
      // Upstream reads Events from storage, and all other kinds from its watch cache. The two code paths report an
      // invalid resourceVersion differently, so choose the parser that gives upstream's error for this kind.
      const parse = kind.stored.definition.kind === 'Event' && kind.custom === null ? listRevision : watchRevision;
      const revision = parse(query.get('resourceVersion') ?? '');
      if (revision > core.store.revision) throw tooLargeRevision(revision, core.store.revision);
    }
    const entry = this.#resources.get(kind, info.namespace, info.name);
    const converting = ready(core, kind, [entry.value]);
    if (converting !== null) await converting;
    if (info.subresource === 'scale') {
      this.#send(kind, request, this.#resources.getScale(this.#call(kind, request, NO_WRITE)));
      return;
    }
    this.#send(kind, request, { code: 200, object: toServed(kind, entry.value), bytes: servedBytes(kind, entry) });
  }

  async #list(kind: ServedKind, request: ApiRequest): Promise<void> {
    const listing = await this.#resources.listConverted(kind, request.info.namespace, listQuery(request.query));
    this.#sendList(kind, request, listing);
  }

  #sendList(kind: ServedKind, request: ApiRequest, listing: Listing): void {
    const format = formatFor(kind, request);
    const { exchange } = request;
    rejectFormatMismatch(kind, format, true);
    if (format.media === 'json' && format.transform === null && !format.pretty) {
      const body = new ListBody(kind, listing);
      sendChunks(exchange, request.headers(JSON_TYPE), body.length, body.chunks());
      return;
    }
    if (format.media === 'protobuf') {
      sendBody(exchange, request.headers(PROTOBUF_TYPE), 200, protobufList(kind, listing, format));
      return;
    }
    const now = this.#resources.core.clock.now();
    const include = format.transform === 'Table' ? includeObjectOf(request.query) : '';
    sendValue(request, 200, transformList(kind, listing, format, include, now), format);
  }

  #watch(kind: ServedKind, request: ApiRequest): void {
    const { core } = this.#resources;
    const { exchange, info, query } = request;
    const format = formatFor(kind, request);
    const parameters = listQuery(query);
    const start = watchStart(core, kind, info.watchPath ? legacyWatchQuery(parameters, info.name) : parameters);
    checkStreamable(format);
    const include = format.transform === 'Table' ? includeObjectOf(query) : '';
    const framer = framerOf(kind, format, include, () => core.clock.now());
    const messages = format.media === 'protobuf' ? PROTOBUF_EVENTS : JSON_EVENTS;
    const out = exchange.stream(200, request.headers(framer.contentType), messages);
    const stream = new WatchStream(core, { kind, namespace: info.namespace, start }, framer, out, this.#flushes);
    this.#streams.add(stream);
    exchange.onClose(() => {
      this.#streams.delete(stream);
      stream.close();
    });
    stream.open();
  }

  async #create(kind: ServedKind, request: ApiRequest): Promise<void> {
    const { exchange, info } = request;
    formatOfBody(exchange.headers['content-type'], kind.custom !== null);
    const options = writeQuery(request.query, 'CreateOptions');
    const bytes = await readBody(exchange);
    const sub = BODY_KINDS[info.subresource as keyof typeof BODY_KINDS];
    const expected =
      sub === undefined
        ? { kind: kind.definition.kind, struct: structFor(kind), custom: kind.custom !== null }
        : { kind: sub.kind, struct: sub.struct, custom: false };
    const body = await parseRequest(bytes, exchange.headers['content-type'], expected, this.#resources.core.kinds);
    const call = this.#call(kind, request, options);
    const answer =
      info.subresource === '' ? await this.#resources.create(call, body) : await this.#resources.createSub(call, body);
    this.#send(kind, request, answer);
  }

  async #update(kind: ServedKind, request: ApiRequest): Promise<void> {
    const { exchange, info } = request;
    const options = writeQuery(request.query, 'UpdateOptions');
    const bytes = await readBody(exchange);
    const expected =
      info.subresource === 'scale'
        ? { kind: SCALE.kind, struct: SCALE.struct, custom: false }
        : { kind: kind.definition.kind, struct: structFor(kind), custom: kind.custom !== null };
    const body = await parseRequest(bytes, exchange.headers['content-type'], expected, this.#resources.core.kinds);
    this.#send(kind, request, await this.#resources.update(this.#call(kind, request, options), body));
  }

  async #patch(kind: ServedKind, request: ApiRequest): Promise<void> {
    const { exchange } = request;
    const patchKind = patchKindOf(exchange.headers['content-type'], kind);
    const options = writeQuery(request.query, 'PatchOptions', patchKind === 'apply');
    const { namespace, name, subresource } = request.info;
    const body = await parsePatch(await readBody(exchange), patchKind).catch((error: unknown) => {
      // The patch cannot be parsed. If the object is also missing, NotFound takes precedence, and `get` throws it.
      if (patchKind !== 'apply' || subresource !== '') this.#resources.get(kind, namespace, name);
      throw error;
    });
    const patch = { kind: patchKind, body, force: options.force === true };
    this.#send(kind, request, await this.#resources.patch(this.#call(kind, request, options), patch));
  }

  async #delete(kind: ServedKind, request: ApiRequest): Promise<void> {
    const { exchange, query } = request;
    const bytes = await readBody(exchange);
    const { deletion, dryRun } = await deleteOptions(bytes, exchange.headers['content-type'], query);
    const call = this.#call(kind, request, { ...NO_WRITE, dryRun });
    if (!dryRun && kind.prefix === PODS) this.#announceDeletion(kind, request);
    this.#send(kind, request, await this.#resources.delete(call, deletion));
  }

  /**
   * Tells the pod's node agent that a client is about to delete the pod. The agent then delays the pod's final removal,
   * in case the client looks the pod up right afterwards. Call this before `Resources.delete`, because the agent
   * already sees the deletion while that call is running.
   */
  #announceDeletion(kind: ServedKind, { info }: ApiRequest): void {
    const { store } = this.#resources.core;
    const pod = store.getPending<KubeObject>(objectKey(kind, info.namespace, info.name))?.value;
    if (pod?.spec?.nodeName && pod.metadata.deletionTimestamp === undefined)
      this.#nodes(pod.spec.nodeName)?.deletionRequested?.(pod);
  }

  async #deleteCollection(kind: ServedKind, request: ApiRequest): Promise<void> {
    const { exchange, query } = request;
    const bytes = await readBody(exchange);
    const { deletion, dryRun } = await deleteOptions(bytes, exchange.headers['content-type'], query).catch(
      async (error: unknown) => {
        // The delete options are invalid, but an error in the list options or selectors must be reported first. To
        // detect such an error, run the list and discard its result.
        const { labelSelector, fieldSelector } = listQuery(query);
        checkListQuery(listQuery(query));
        await this.#resources.listConverted(kind, request.info.namespace, { labelSelector, fieldSelector });
        throw error;
      },
    );
    const call = this.#call(kind, request, { ...NO_WRITE, dryRun });
    this.#sendList(kind, request, await this.#resources.deleteCollection(call, listQuery(query), deletion));
  }

  #call(kind: ServedKind, request: ApiRequest, options: WriteQuery): Call {
    const { info, exchange } = request;
    return {
      kind,
      namespace: kind.definition.namespaced ? info.namespace : '',
      name: info.name,
      subresource: info.subresource,
      user: request.user,
      manager: options.fieldManager === '' ? managerOf(exchange.headers['user-agent']) : options.fieldManager,
      fieldManager: options.fieldManager || undefined,
      dryRun: options.dryRun,
      fieldValidation: options.fieldValidation,
      warn: request.warnings.add,
      authorize: request.authorize,
    };
  }

  #send(kind: ServedKind, request: ApiRequest, answer: Answer): void {
    const { ignored } = kind.definition;
    if (
      ignored !== undefined &&
      answer.code === 201 &&
      request.info.subresource === '' &&
      isTyped(request.exchange.headers['user-agent'])
    ) {
      const warning = ignored(answer.object as KubeObject, (resource, group) =>
        lookupAll(this.#resources.core, resource, group, ''),
      );
      if (warning !== null) request.warnings.add(warning);
    }
    const format = formatFor(kind, request);
    const asIs = format.transform === null || answer.isStatus === true;
    const include = format.transform === 'Table' ? includeObjectOf(request.query) : '';
    if (format.media === 'json' && !format.pretty && asIs) {
      const body = answer.bytes ?? Buffer.from(`${JSON.stringify(answer.object)}\n`);
      sendBody(request.exchange, request.headers(JSON_TYPE), answer.code, body);
      return;
    }
    if (!asIs) rejectFormatMismatch(kind, format, false);
    const now = this.#resources.core.clock.now();
    const { columns } = answer;
    const shown = columns === undefined ? kind.definition : { columns };
    const value: unknown = asIs ? answer.object : transformObject(shown, answer.object, format, include, now);
    const protobuf = format.media === 'protobuf' ? protobufBody(kind, value) : null;
    if (protobuf !== null) sendBody(request.exchange, request.headers(PROTOBUF_TYPE), answer.code, protobuf);
    else sendValue(request, answer.code, value, format);
  }
}

const structFor = (kind: ServedKind) => (kind.custom === null ? kind.definition.struct : undefined);

const NO_WRITE: WriteQuery = { dryRun: false, fieldValidation: 'Ignore', fieldManager: '', force: undefined };

const isRead = ({ definition }: ServedKind): boolean =>
  definition.verbs === undefined || definition.verbs.includes('get');

const TABLE_ENDPOINTS: ReadonlySet<string> = new Set(['', 'status', 'scale']);
const STATUS_WITHOUT_TABLE = /^(CustomResourceDefinition|APIService|ResourceClaim)$/;

/**
 * Negotiates the response format. If a client requests the metadata of a custom resource as protobuf, the server sends
 * JSON instead, which all known clients accept.
 */
function formatFor(kind: ServedKind, { exchange, query, info }: ApiRequest): Format {
  // Kinds that are neither stored nor readable, such as reviews, have no Table form.
  const tables =
    (kind.definition.persisted !== false || isRead(kind)) &&
    TABLE_ENDPOINTS.has(info.subresource) &&
    !(info.subresource === 'status' && kind.custom === null && STATUS_WITHOUT_TABLE.test(kind.definition.kind));
  const requested = negotiate(exchange.headers.accept, {
    tables,
    protobuf: kind.custom === null || info.subresource === 'scale',
    wildcards: kind.custom !== null,
  });
  const format: Format =
    requested.media === 'protobuf' && kind.custom !== null ? { ...requested, media: 'json' } : requested;
  const pretty = wantsPretty(format, query.get('pretty'), exchange.headers['user-agent']);
  return pretty === format.pretty ? format : { ...format, pretty };
}

/** Sends a JSON value in the requested format. */
export function sendValue(
  request: { readonly exchange: Exchange; headers: ApiRequest['headers'] },
  code: number,
  value: unknown,
  format: Format,
): void {
  if (format.media === 'yaml') {
    void yamlBody(value).then((body) => request.exchange.respond(code, request.headers(YAML_TYPE), body));
    return;
  }
  const text = format.pretty ? `${JSON.stringify(value, null, 2)}\n` : JSON.stringify(value);
  sendBody(request.exchange, request.headers(JSON_TYPE), code, Buffer.from(text));
}
