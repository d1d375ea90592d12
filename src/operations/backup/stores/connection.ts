// How this process connects to Azure and Google: endpoints, CAs, proxies and timeouts.
import { existsSync, readFileSync } from 'node:fs';
import type { Agent, ClientRequest } from 'node:http';
import { rootCertificates } from 'node:tls';
import { createEnvironmentAgent } from '../../../client/http-agent.ts';
import type { Environment } from '../../../client/http-proxy-url.ts';
import { OperationError } from '../../base/context.ts';

export const STALL_MS = 60_000;

/** The URL in a variable, without a final slash. @throws OperationError */
export function endpointIn(env: Environment, variable: string): string | undefined {
  const url = env[variable] || undefined;
  if (url !== undefined && !(/^https?:\/\/[^/][^?]*$/.test(url) && URL.canParse(url)))
    throw new OperationError(`${variable} must be a URL that begins with http:// or https://, without a query`);
  return url?.replace(/\/+$/, '');
}

/** The only CAs to trust for the store's endpoint, if the user has named any. @throws OperationError */
export function caIn({ PERDURE_CA_BUNDLE: path }: Environment): string | undefined {
  if (!path) return undefined;
  if (!existsSync(path)) throw new OperationError(`the CA bundle ${path} does not exist; check PERDURE_CA_BUNDLE`);
  return readFileSync(path, 'utf8');
}

/** A sign-in service is usually public, even if the store's endpoint is private. */
export const withPublicCas = (ca: string | undefined): string | undefined => ca && [...rootCertificates, ca].join('\n');

/** A connection pool for the scheme of `url`, which honours the proxy variables and ends requests that stall. */
export function agentFor(url: string, ca: string | undefined, env: Environment, stallMs = STALL_MS): Agent {
  const agent = createEnvironmentAgent({ secure: url.startsWith('https:'), ca }, env);
  const hooks = agent as unknown as { addRequest(request: ClientRequest, options: object): void };
  const add = hooks.addRequest.bind(agent);
  hooks.addRequest = (request, options) => {
    request.setTimeout(stallMs, () => request.destroy(new Error(`no response for ${stallMs / 1000} s`)));
    // The request's own timeout starts only once the socket has connected.
    request.once('socket', (socket) => socket.setTimeout(stallMs));
    add(request, options);
  };
  return agent;
}
