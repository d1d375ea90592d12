import { createHash } from 'node:crypto';
import type { Agent, IncomingMessage } from 'node:http';
import { buffer, json } from 'node:stream/consumers';
import type { Environment } from '../../../../client/http-proxy-url.ts';
import type { Part, Probe, Range, SignedRequest } from '../../direct/protocol.ts';
import {
  type Bucket,
  type Download,
  type Head,
  type ObjectId,
  type Page,
  type PartedUpload,
  type Resume,
  rangeHeader,
  type Timing,
  type Version,
} from '../bucket.ts';
import { agentFor, caIn, endpointIn } from '../connection.ts';
import { type Call, retriedCalls } from '../retries.ts';
import { googleTokens, type Tokens } from './credentials.ts';
import { type NarrowTokens, narrowTokens } from './narrow-tokens.ts';
import { interpret, type Request, send } from './requests.ts';

interface Resource {
  readonly name: string;
  readonly size?: string;
  readonly generation: string;
  readonly timeCreated: string;
  readonly timeDeleted?: string;
  readonly metadata?: { readonly upload?: string };
}

type Query = Readonly<Record<string, string | number | undefined>>;

const search = (query: Query): string =>
  Object.entries(query)
    .flatMap(([name, value]) => (value === undefined ? [] : `${name}=${encodeURIComponent(value)}`))
    .join('&');

/**
 * One part of a resumable upload. The last part gives the total, and creates the object. After any other, the response
 * says how much is stored. If that is too little, the part is sent again, and GCS ignores the bytes that it has.
 */
function partRequest(url: string, { offset, bytes, isLast }: Part): SignedRequest {
  const end = offset + bytes;
  const headers = { 'content-range': `bytes ${bytes === 0 ? '*' : `${offset}-${end - 1}`}/${isLast ? end : '*'}` };
  return { url, headers, ...(!isLast && { expects: { status: 308, range: `bytes=0-${end - 1}` } }) };
}

const cancellation = (url: string): Probe => ({
  url,
  method: 'DELETE',
  headers: { 'content-length': '0' },
  expects: { status: 499 },
});

/** A bucket of Google Cloud Storage, through its JSON API. */
export class GcsBucket implements Bucket {
  readonly address: string;
  readonly hasTls: boolean;
  readonly #objects: string;
  readonly #uploads: string;
  readonly #ca: string | undefined;
  readonly #agent: Agent;
  readonly #call: Call;
  readonly #tokens: Tokens;
  readonly #narrowTokens: NarrowTokens;

  private constructor(name: string, env: Environment, { clock, stallMs }: Timing, tokens: Tokens) {
    const endpoint = endpointIn(env, 'PERDURE_GCS_ENDPOINT') ?? 'https://storage.googleapis.com';
    const path = `storage/v1/b/${encodeURIComponent(name)}/o`;
    this.address = `gs://${name}`;
    this.hasTls = endpoint.startsWith('https:');
    this.#objects = `${endpoint}/${path}`;
    this.#uploads = `${endpoint}/upload/${path}`;
    this.#ca = caIn(env);
    this.#agent = agentFor(endpoint, this.#ca, env, stallMs);
    this.#call = retriedCalls(this.address, clock, interpret);
    this.#tokens = tokens;
    this.#narrowTokens = narrowTokens(name, env, this.#ca, tokens, this.#call);
  }

  /** @throws OperationError if there are no credentials */
  static async open(name: string, env: Environment, timing: Timing): Promise<GcsBucket> {
    return new GcsBucket(name, env, timing, await googleTokens(`gs://${name}`, env, caIn(env), timing.clock));
  }

  #url({ key, version }: ObjectId, query: Query = {}): string {
    return `${this.#objects}/${encodeURIComponent(key)}?${search({ generation: version, ...query })}`;
  }

  #send<T>(key: string, request: Request, read: (response: IncomingMessage) => T | Promise<T>): Promise<T> {
    const attempt = async (): Promise<T> => {
      const headers = { ...request.headers, authorization: `Bearer ${await this.#tokens()}` };
      return read(await send(this.#agent, { ...request, headers }));
    };
    return this.#call(key, attempt, request.signal);
  }

  async #list(prefix: string, fields: string, query: Query): Promise<Page<Resource>> {
    const url = `${this.#objects}?${search({ prefix, fields: `nextPageToken,items(${fields})`, prettyPrint: 'false', ...query })}`;
    const page = (await this.#send(prefix, { url }, json)) as { items?: Resource[]; nextPageToken?: string };
    return { items: page.items ?? [], next: page.nextPageToken };
  }

  async keys(prefix: string, pageToken?: string, maxResults?: number): Promise<Page<string>> {
    const { items, next } = await this.#list(prefix, 'name', { pageToken, maxResults });
    return { items: items.map(({ name }) => name), next };
  }

  async versions(prefix: string, pageToken?: string): Promise<Page<Version>> {
    const { items, next } = await this.#list(prefix, 'name,generation,timeCreated,timeDeleted', {
      pageToken,
      versions: 'true',
    });
    const versions = items.map(({ name, generation, timeCreated, timeDeleted }) => ({
      key: name,
      version: generation,
      since: Date.parse(timeCreated),
      until: timeDeleted ? Date.parse(timeDeleted) : undefined,
      isCurrent: !timeDeleted,
    }));
    return { items: versions.reverse(), next };
  }

  async head(object: ObjectId): Promise<Head> {
    const {
      size = 0,
      generation,
      metadata,
    } = (await this.#send(object.key, { url: this.#url(object) }, json)) as Resource;
    return { bytes: Number(size), tag: generation, upload: metadata?.upload };
  }

  get({ key, version }: ObjectId, resume?: Resume): Promise<Download> {
    const url = this.#url({ key, version: resume?.tag ?? version }, { alt: 'media' });
    return this.#send(key, { url, headers: resume ? { range: `bytes=${resume.offset}-` } : {} }, (body) => {
      const { 'content-length': length, 'x-goog-generation': generation } = body.headers;
      return {
        body,
        bytes: length ? Number(length) : undefined,
        tag: generation?.toString(),
        isPartial: body.statusCode === 206,
      };
    });
  }

  async put(key: string, content: Buffer, upload?: string): Promise<void> {
    const md5 = createHash('md5').update(content).digest();
    const boundary = md5.toString('hex');
    const resource = JSON.stringify({ name: key, md5Hash: md5.toString('base64'), metadata: { upload } });
    const start = (type: string): string => `--${boundary}\r\nContent-Type: application/${type}\r\n\r\n`;
    const [before, after] = [
      `${start('json; charset=UTF-8')}${resource}\r\n${start('octet-stream')}`,
      `\r\n--${boundary}--`,
    ];
    const request = {
      method: 'POST',
      url: `${this.#uploads}?${search({ uploadType: 'multipart', name: key, ifGenerationMatch: upload && 0 })}`,
      headers: { 'content-type': `multipart/related; boundary=${boundary}` },
      body: Buffer.concat([Buffer.from(before), content, Buffer.from(after)]),
    };
    await this.#send(key, request, buffer);
  }

  /** Returns the URL of a new resumable upload. It needs no token, and can only create this object. */
  #session(key: string, upload: string): Promise<string> {
    const request = {
      method: 'POST',
      url: `${this.#uploads}?${search({ uploadType: 'resumable', name: key, ifGenerationMatch: 0 })}`,
      headers: { 'content-type': 'application/json; charset=UTF-8' },
      body: JSON.stringify({ name: key, metadata: { upload } }),
    };
    // The response may name the public endpoint, even if a private one was asked.
    return this.#send(
      key,
      request,
      (response) => `${this.#uploads}${new URL(response.resume().headers.location ?? '').search}`,
    );
  }

  async begin(key: string, upload: string): Promise<PartedUpload> {
    const [url, ca] = [await this.#session(key, upload), this.#ca];
    return {
      parting: { needsMd5: false, isOrdered: true },
      // A part cannot be replaced, so the pod shows its access on a spare upload.
      probe: async () => ({ ...cancellation(await this.#session(key, upload)), ca }),
      sign: async (part) => ({ ...partRequest(url, part), ca }),
      send: async (part, body, signal) => {
        await this.#send(key, { ...partRequest(url, part), method: 'PUT', body, signal }, buffer);
        return undefined;
      },
      async complete() {},
      // GCS has no checksum for a part, so the object is read back.
      proves: () => false,
      abort: async (signal) => {
        await this.#send(key, { ...cancellation(url), signal }, buffer);
      },
    };
  }

  async delete(key: string): Promise<void> {
    await this.#send(key, { method: 'DELETE', url: this.#url({ key }) }, buffer);
  }

  async signRange(object: ObjectId, range: Range): Promise<SignedRequest> {
    const headers = { authorization: `Bearer ${await this.#narrowTokens(object.key)}`, range: rangeHeader(range) };
    return { url: this.#url(object, { alt: 'media' }), headers, ca: this.#ca };
  }
}
