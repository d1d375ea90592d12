import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Monitor } from '../../operations/index.ts';
import { printableJson } from '../../report/document.ts';
import type { ClusterName, WhatIfResult } from '../protocol.ts';
import { Access, isOwnRequest, LOOPBACK, SAFETY_HEADERS } from './access.ts';
import { RequestError, viewQueryOf } from './query.ts';
import { streamView } from './stream.ts';

interface UiServerOptions {
  /** The port to listen on. 0 selects any free port. */
  readonly port: number;
  readonly monitor: Pick<Monitor, 'view'>;
  readonly cluster: ClusterName;
  /** The built page, by file name. */
  readonly assets: ReadonlyMap<string, Buffer>;
  whatIf(parameters: URLSearchParams, signal: AbortSignal): Promise<WhatIfResult>;
}

export interface UiServer {
  readonly address: AddressInfo;
  /** Creates a sign-in link that can be used once. */
  newLink(): string;
  close(): void;
}

const TYPES: Readonly<Record<string, string>> = {
  html: 'text/html',
  js: 'text/javascript',
  css: 'text/css',
  svg: 'image/svg+xml',
};

function respond(response: ServerResponse, status: number, type: string, body: string | Buffer): void {
  response.writeHead(status, { ...SAFETY_HEADERS, 'content-type': `${type}; charset=utf-8` }).end(body);
}

/** Serves the page and its views on loopback. The server never proxies a browser's request to the Kubernetes API. */
export async function serveUi({ port, monitor, cluster, assets, whatIf }: UiServerOptions): Promise<UiServer> {
  const access = new Access();

  async function handle({ method, headers, url = '', socket }: IncomingMessage, response: ServerResponse) {
    if (!isOwnRequest(headers, socket.localPort!))
      throw new RequestError(403, 'This request is from another site. Open the address that perdure ui printed.');
    const [path = '', search] = url.split(/\?(.*)/s);
    const parameters = new URLSearchParams(search);
    if (method === 'POST' && path === '/api/session') {
      const token = access.redeem(headers);
      if (token === undefined) throw new RequestError(401, 'This link has been used.');
      return respond(response, 200, 'application/json', JSON.stringify({ token }));
    }
    if (method !== 'GET' || headers.upgrade !== undefined) throw new RequestError(405, 'This server only reads.');
    if (!path.startsWith('/api/')) {
      // Any path that is not an asset gets index.html, and the page routes it to a view.
      const name = assets.has(path.slice(1)) ? path.slice(1) : 'index.html';
      return respond(response, 200, TYPES[name.split('.').at(-1)!]!, assets.get(name)!);
    }
    if (!access.allows(headers)) throw new RequestError(401, 'The token is missing or out of date.');
    if (path === '/api/view') {
      const query = viewQueryOf(parameters);
      response.writeHead(200, { ...SAFETY_HEADERS, 'content-type': 'application/x-ndjson' });
      return streamView(response, () => ({ cluster, ...monitor.view(query) }));
    }
    if (path !== '/api/what-if') throw new RequestError(404, 'There is no such endpoint.');
    const left = new AbortController();
    response.on('close', () => left.abort());
    respond(response, 200, 'application/json', printableJson(await whatIf(parameters, left.signal)));
  }

  const server = createServer((request, response) => {
    handle(request, response).catch((error: Error) => {
      if (response.headersSent) return void response.destroy();
      const status = error instanceof RequestError ? error.status : 500;
      respond(response, status, 'application/json', printableJson({ message: error.message }));
    });
  });
  await once(server.listen(port, LOOPBACK), 'listening');
  const address = server.address() as AddressInfo;
  return {
    address,
    // The sign-in code goes in the URL fragment. Browsers leave the fragment out of requests, so it cannot end up in a
    // server's log.
    newLink: () => `http://${LOOPBACK}:${address.port}/#code=${access.newCode()}`,
    close: () => server.close().closeAllConnections(),
  };
}
