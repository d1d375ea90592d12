import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { setTimeout as pause } from 'node:timers/promises';
import type { RunningApiServer } from '../api-server.ts';

export interface HttpRequest {
  readonly method: string;
  /** With the query. */
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Buffer | string | undefined;
}

export interface HttpResponse {
  readonly code: number;
  readonly contentType: string;
  readonly warnings: readonly string[];
  readonly body: Buffer;
}

// biome-ignore lint/suspicious/noExplicitAny: any JSON that either server sends or receives
export type Json = any;

type Address = Pick<RunningApiServer, 'port' | 'token' | 'authority'>;

const warningsOf = ({ rawHeaders }: IncomingMessage): string[] =>
  rawHeaders.filter((_, i) => i % 2 === 1 && rawHeaders[i - 1]!.toLowerCase() === 'warning');

/** Requests to one API server, as its administrator. */
export class Connection {
  readonly #server: Address;
  readonly #agent: Agent;

  constructor(server: Address) {
    this.#server = server;
    this.#agent = new Agent({ keepAlive: true, ca: server.authority });
  }

  /** With `streamMs`, a 200 response is cut off after that long, as a watch must be. Code 0: the connection broke. */
  send({ method, path, headers, body }: HttpRequest, streamMs?: number): Promise<HttpResponse> {
    const { port, token } = this.#server;
    const all = {
      authorization: `Bearer ${token}`,
      'user-agent': 'differential/1',
      ...(body === undefined ? {} : { 'content-length': Buffer.byteLength(body) }),
      ...headers,
    };
    return new Promise((resolve) => {
      const sent = request({ host: '127.0.0.1', port, method, path, headers: all, agent: this.#agent });
      let responded = false;
      sent.on('error', ({ message }) => {
        if (!responded) resolve({ code: 0, contentType: '', warnings: [], body: Buffer.from(message) });
      });
      sent.on('response', (response) => {
        responded = true;
        const chunks: Buffer[] = [];
        const code = response.statusCode ?? 0;
        const contentType = response.headers['content-type'] ?? '';
        const cut = streamMs !== undefined && code === 200 ? setTimeout(() => sent.destroy(), streamMs) : undefined;
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.on('error', () => {});
        response.on('close', () => {
          clearTimeout(cut);
          resolve({ code, contentType, warnings: warningsOf(response), body: Buffer.concat(chunks) });
        });
      });
      sent.end(body);
    });
  }

  /** The JSON at a path; null for any status but 200. */
  async get(path: string): Promise<Json> {
    const { code, body } = await this.send({ method: 'GET', path });
    return code === 200 ? JSON.parse(body.toString()) : null;
  }

  /** Waits until there is JSON at a path. */
  async getOnceServed(path: string): Promise<Json> {
    for (let attempt = 0; attempt < 600; attempt++) {
      const found = await this.get(path);
      if (found !== null) return found;
      await pause(100);
    }
    throw new Error(`${path} is not served`);
  }

  write(method: string, path: string, json: unknown): Promise<HttpResponse> {
    const headers = { 'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json' };
    return this.send({ method, path, headers, body: JSON.stringify(json) });
  }
}
