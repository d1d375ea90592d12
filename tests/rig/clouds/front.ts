// A TLS server in front of a cloud's emulator. It adds what the emulator lacks, and lets a test see and disturb requests.
import { once } from 'node:events';
import http, { type IncomingHttpHeaders, type ServerResponse } from 'node:http';
import https from 'node:https';
import { buffer } from 'node:stream/consumers';
import type { PrivateCa } from '../servers/private-ca.ts';

export interface Asked {
  readonly method: string;
  readonly url: URL;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

export interface Answer {
  readonly status: number;
  readonly headers?: IncomingHttpHeaders;
  readonly body?: Buffer | string;
  /** Breaks the connection after this many bytes of the body; with 0, before the headers. */
  readonly cutAt?: number;
}

export type Layer = (asked: Asked, next: () => Promise<Answer>) => Answer | Promise<Answer>;

export const jsonAnswer = (body: object, status = 200): Answer => ({
  status,
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify(body),
});

export const xmlError = (status: number, code: string): Answer => ({
  status,
  headers: { 'content-type': 'application/xml', 'x-ms-error-code': code },
  body: `<Error><Code>${code}</Code><Message>refused</Message></Error>`,
});

export const forwardTo =
  (origin: string, ca?: string): Layer =>
  async ({ method, url, headers, body }) => {
    const request = (ca ? https : http).request(`${origin}${url.pathname}${url.search}`, {
      method,
      headers,
      ca,
      agent: false,
    });
    const [response] = await once(request.on('error', () => {}).end(body), 'response');
    const { connection: _, ...rest } = response.headers;
    return { status: response.statusCode, headers: rest, body: await buffer(response) };
  };

function respond(response: ServerResponse, { status, headers, body, cutAt }: Answer): void {
  if (cutAt === undefined) response.writeHead(status, headers).end(body);
  else if (cutAt === 0) response.destroy();
  else response.writeHead(status, headers).write(body.slice(0, cutAt), () => response.destroy());
}

/** The first layer sees a request first. The list may change later. */
export async function startFront(ca: PrivateCa, layers: readonly Layer[], host = '127.0.0.1') {
  const { key, certificate: cert } = ca.certify(host);
  const server = https.createServer({ key, cert, keepAliveTimeout: 600_000 }, async (request, response) => {
    try {
      const { method, headers } = request;
      const asked = {
        method,
        headers,
        url: new URL(`https://${headers.host}${request.url}`),
        body: await buffer(request),
      };
      const through = async ([first, ...rest]: readonly Layer[]) => first(asked, () => through(rest));
      respond(response, await through(layers));
    } catch (error) {
      respond(response, { status: 502, body: String(error) });
    }
  });
  await once(server.listen(0, host), 'listening');
  return { origin: `https://${host}:${server.address().port}`, close: () => server.close().closeAllConnections() };
}
