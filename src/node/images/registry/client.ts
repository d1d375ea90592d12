import { createHash } from 'node:crypto';
import { type Clock, sleep } from '../../../base/clock.ts';
import { basic, parseChallenge, tokenRequest } from './challenge.ts';
import type { Credential } from './credentials.ts';
import { RegistryError, request, SILENCE_MS } from './transport.ts';

const MANIFESTS = [
  'application/vnd.oci.image.index.v1+json',
  'application/vnd.docker.distribution.manifest.list.v2+json',
  'application/vnd.oci.image.manifest.v1+json',
  'application/vnd.docker.distribution.manifest.v2+json',
].join(', ');
const MOST_TEXT = 16 << 20;
/** A download fails after this many consecutive attempts without progress. */
const MAX_STALLED_ATTEMPTS = 5;

export interface Blob {
  readonly digest: string;
  readonly size?: number;
}

interface Request {
  /** Defaults to GET. The other methods are needed only to push images. */
  readonly method?: 'HEAD' | 'POST' | 'PUT';
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Buffer;
}

/** A client for one repository, at one registry endpoint and with one credential (OCI distribution-spec). */
export class RepositoryClient {
  readonly #clock: Clock;
  readonly #endpoint: string;
  readonly #repository: string;
  readonly #credential: Credential | null;
  #authorization: string | null = null;

  constructor(clock: Clock, endpoint: string, repository: string, credential: Credential | null) {
    this.#clock = clock;
    this.#endpoint = endpoint;
    this.#repository = repository;
    this.#credential = credential;
  }

  get host(): string {
    return new URL(this.#endpoint).host;
  }

  /** Fetches a manifest or index by tag or digest. Returns it with its digest. */
  async manifest(reference: string): Promise<{ readonly digest: string; readonly text: string }> {
    const bytes = await this.#text(`manifests/${reference}`, { accept: MANIFESTS });
    const digest = `sha256:${createHash('sha256').update(bytes).digest('hex')}`;
    if (reference.includes(':') && reference !== digest) throw new RegistryError(wrong(this.host, reference, digest));
    return { digest, text: bytes.toString('utf8') };
  }

  async config(digest: string): Promise<string> {
    const bytes = await this.#text(`blobs/${digest}`, {});
    const found = `sha256:${createHash('sha256').update(bytes).digest('hex')}`;
    if (found !== digest) throw new RegistryError(wrong(this.host, digest, found));
    return bytes.toString('utf8');
  }

  /** Streams a blob, resuming after broken connections. Throws at the end if the digest does not match. */
  async *blob({ digest, size }: Blob, arrived: (bytes: number) => void): AsyncGenerator<Buffer> {
    const hash = createHash('sha256');
    let at = 0;
    for (let stalled = 0; ; ) {
      const before = at;
      const headers: Record<string, string> = at === 0 ? {} : { range: `bytes=${at}-` };
      const answer = await this.#send(`blobs/${digest}`, { headers });
      // A server without range support restarts from the beginning, so skip the bytes already received.
      let skip = answer.status === 206 ? 0 : at;
      let broken: unknown = null;
      const body = this.#body(answer);
      for (;;) {
        let chunk: Buffer | null;
        try {
          const next = await body.next();
          chunk = next.done === true ? null : next.value;
        } catch (error) {
          broken = error;
          break;
        }
        if (chunk === null) break;
        const fresh = chunk.subarray(Math.min(skip, chunk.length));
        skip -= chunk.length - fresh.length;
        if (fresh.length === 0) continue;
        at += fresh.length;
        if (size !== undefined && at > size)
          throw new RegistryError(`${this.host} sent more of ${digest} than its declared size`);
        hash.update(fresh);
        arrived(fresh.length);
        yield fresh;
      }
      if (broken === null && (size === undefined || at >= size)) break;
      stalled = at > before ? 0 : stalled + 1;
      if (stalled >= MAX_STALLED_ATTEMPTS)
        throw new RegistryError(
          `the download of ${digest} from ${this.host} was interrupted at ${at} bytes${broken instanceof Error ? `: ${((broken.cause ?? broken) as Error).message}` : ''}`,
        );
      await sleep(this.#clock, 200 * 2 ** stalled);
    }
    const found = `sha256:${hash.digest('hex')}`;
    if (found !== digest) throw new RegistryError(wrong(this.host, digest, found));
  }

  async hasBlob(digest: string): Promise<boolean> {
    try {
      await this.#send(`blobs/${digest}`, { method: 'HEAD' });
      return true;
    } catch (error) {
      if (error instanceof RegistryError && error.kind === 'missing') return false;
      throw error;
    }
  }

  /** Uploads the blob in one request, the only form of upload that every registry supports. */
  async putBlob(digest: string, body: Buffer): Promise<void> {
    const upload = await this.#send('blobs/uploads/', { method: 'POST' });
    const location = upload.headers.get('location');
    if (location === null) throw new RegistryError(`${this.host} did not say where to upload ${digest}`);
    const url = `${new URL(location, upload.url).href}${location.includes('?') ? '&' : '?'}digest=${digest}`;
    await this.#send(url, { method: 'PUT', headers: { 'content-type': 'application/octet-stream' }, body });
  }

  async putManifest(reference: string, mediaType: string, body: Buffer): Promise<void> {
    await this.#send(`manifests/${reference}`, { method: 'PUT', headers: { 'content-type': mediaType }, body });
  }

  async #text(path: string, headers: Record<string, string>): Promise<Buffer> {
    const parts: Buffer[] = [];
    let length = 0;
    for await (const part of this.#body(await this.#send(path, { headers }))) {
      length += part.length;
      if (length > MOST_TEXT) throw new RegistryError(`${this.host} sent more than 16 MiB for ${path}`);
      parts.push(part);
    }
    return Buffer.concat(parts);
  }

  /** Streams a response body. Throws if the server sends nothing for SILENCE_MS. */
  async *#body(answer: Response): AsyncGenerator<Buffer> {
    const reader = answer.body?.getReader();
    if (reader === undefined) return;
    try {
      for (;;) {
        let silent = false;
        const timer = this.#clock.setTimer(SILENCE_MS, () => {
          silent = true;
          void reader.cancel().catch(() => undefined);
        });
        const { done, value } = await reader.read().finally(() => timer.cancel());
        if (silent) throw new Error('no data received for a minute');
        if (done) return;
        yield Buffer.from(value.buffer, value.byteOffset, value.byteLength);
      }
    } finally {
      await reader.cancel().catch(() => undefined);
    }
  }

  /**
   * Sends a request. After a 401, authenticates and retries once. `path` is either relative to the repository, or a
   * full URL that the registry supplied. Credentials are never sent to another host.
   */
  async #send(path: string, { headers, body, ...init }: Request): Promise<Response> {
    const url = new URL(path, `${this.#endpoint}/v2/${this.#repository}/`);
    const isOwn = url.origin === new URL(this.#endpoint).origin;
    const send = (): Promise<Response> =>
      request(this.#clock, url.href, {
        ...init,
        body: (body ?? null) as Uint8Array<ArrayBuffer> | null,
        headers: { ...headers, ...(isOwn && this.#authorization !== null && { authorization: this.#authorization }) },
      });
    let answer = await send();
    const challenge = answer.headers.get('www-authenticate') ?? '';
    if (answer.status === 401 && isOwn && (await this.#authorize(challenge, init.method ? 'pull,push' : 'pull'))) {
      await answer.body?.cancel();
      answer = await send();
    }
    if (answer.ok) return answer;
    const message = await this.#errorMessage(answer);
    if (answer.status === 401 || answer.status === 403) throw new RegistryError(message, 'unauthorized');
    if (answer.status === 404) throw new RegistryError(message, 'missing');
    throw new RegistryError(`${this.host} answers ${message}`, answer.status === 429 ? 'rate-limit' : 'other');
  }

  /** Formats the HTTP status and the registry's error message. */
  async #errorMessage(answer: Response): Promise<string> {
    const text = (await answer.text().catch(() => '')).slice(0, 4096);
    let words = '';
    try {
      const [first] = JSON.parse(text).errors ?? [];
      words = [first?.code, first?.message].filter((one) => typeof one === 'string').join(': ');
    } catch {}
    return `${answer.status} ${answer.statusText}${words === '' ? '' : ` (${words.slice(0, 500)})`}`;
  }

  /**
   * Obtains the authorization that a WWW-Authenticate header asks for. Returns false if no new authorization is
   * available, in which case repeating the request is pointless.
   */
  async #authorize(header: string, actions: string): Promise<boolean> {
    const challenge = parseChallenge(header);
    if (challenge === null) return false;
    if (challenge.scheme === 'basic') {
      if (this.#credential === null || this.#authorization !== null) return false;
      this.#authorization = basic(this.#credential);
      return true;
    }
    const wanted = tokenRequest(challenge, `repository:${this.#repository}:${actions}`, this.#credential);
    if (wanted === null) return false;
    const answer = await request(this.#clock, wanted.url, wanted.init);
    if (!answer.ok)
      throw new RegistryError(await this.#errorMessage(answer), answer.status === 429 ? 'rate-limit' : 'unauthorized');
    const { token, access_token } = ((await answer.json().catch(() => null)) ?? {}) as Record<string, unknown>;
    const found = token ?? access_token;
    if (typeof found !== 'string') return false;
    this.#authorization = `Bearer ${found}`;
    return true;
  }
}

const wrong = (host: string, wanted: string, found: string): string =>
  `${host} sent different content for ${wanted}: its digest is ${found}`;
