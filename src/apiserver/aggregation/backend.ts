import type { IncomingMessage } from 'node:http';
import type { Timer } from '../../base/clock.ts';
import type { UserInfo } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Core } from '../core.ts';
import { addressOf } from '../webhooks/address.ts';

/** The front-proxy client certificate with which this server authenticates to extension API servers. */
export interface ProxyIdentity {
  /** The front-proxy CA (PEM) that is published to extension API servers. */
  readonly authority: string;
  readonly certificate: string;
  readonly key: string;
}

interface Target {
  readonly host: string;
  readonly port: number;
  readonly servername: string;
  /** The CA bundle (PEM) that verifies the server; null to use the public CAs. */
  readonly authority: string | null;
  readonly verify: boolean;
  readonly identity: ProxyIdentity | null;
}

interface Sent {
  readonly method: string;
  readonly path: string;
  readonly headers: Record<string, string | string[]>;
  readonly body: NodeJS.ReadableStream | null;
}

/** Sends a request to an extension API server. The `started` callback receives a function that aborts the request. */
export type Send = (
  target: Target,
  request: Sent,
  started: (stop: (why: string) => void) => void,
) => Promise<IncomingMessage>;

/** The transport and client identity for requests to extension API servers. */
export interface Link {
  readonly identity: ProxyIdentity | null;
  readonly send: Send;
}

interface ApiServiceSpec {
  readonly group: string;
  readonly version: string;
  readonly service?: { readonly namespace: string; readonly name: string; readonly port?: number };
  readonly caBundle?: string;
  readonly insecureSkipTLSVerify?: boolean;
  readonly groupPriorityMinimum: number;
  readonly versionPriority: number;
}

/** An APIService backed by an extension API server. */
export type RemoteService = KubeObject & { readonly spec: ApiServiceSpec };

const DROPPED = new Set([
  'authorization',
  'connection',
  'host',
  'keep-alive',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
]);

/**
 * Builds the headers that pass the user's identity to an extension API server (requestheader authentication). That
 * server trusts the headers only on requests from the main API server.
 */
function userHeaders({ name, uid, groups, extra = {} }: UserInfo): Record<string, string | string[]> {
  const out: Record<string, string | string[]> = { 'x-remote-user': name, 'x-remote-group': [...groups] };
  if (uid !== undefined && uid !== '') out['x-remote-uid'] = uid;
  for (const [key, values] of Object.entries(extra)) {
    out[`x-remote-extra-${encodeURIComponent(key).toLowerCase()}`] = [...(values as readonly string[])];
  }
  return out;
}

export interface Forwarded {
  readonly method: string;
  readonly url: string;
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  readonly body: NodeJS.ReadableStream | null;
  readonly user: UserInfo;
  readonly timeoutMs?: number;
}

/** Sends a request to the server behind an APIService on behalf of a user. */
export async function forward(
  core: Core,
  link: Link,
  { spec }: RemoteService,
  forwarded: Forwarded,
): Promise<IncomingMessage> {
  const clientConfig = { service: { port: 443, ...spec.service! } };
  const hook = { name: '', clientConfig, sideEffects: 'None', admissionReviewVersions: [] } as const;
  const { url, connect } = addressOf(core, hook);
  const { hostname, host, port } = new URL(url);
  const headers: Record<string, string | string[]> = {};
  for (const [name, value] of Object.entries(forwarded.headers)) {
    const key = name.toLowerCase();
    // Drop the client's own X-Remote-* headers, which would let it spoof its identity.
    if (value === undefined || key.startsWith(':') || DROPPED.has(key) || key.startsWith('x-remote-')) continue;
    headers[key] = typeof value === 'string' ? value : [...value];
  }
  const target = {
    host: connect?.host ?? hostname,
    port: connect?.port ?? Number(port || 443),
    servername: hostname,
    authority: spec.caBundle === undefined ? null : Buffer.from(spec.caBundle, 'base64').toString('utf8'),
    verify: spec.insecureSkipTLSVerify !== true,
    identity: link.identity,
  };
  let timer: Timer | null = null;
  const request = {
    method: forwarded.method,
    path: forwarded.url,
    headers: { ...headers, ...userHeaders(forwarded.user), host },
  };
  const answer = link.send(target, { ...request, body: forwarded.body }, (stop) => {
    if (forwarded.timeoutMs !== undefined) {
      timer = core.clock.setTimer(forwarded.timeoutMs, () => stop('context deadline exceeded'));
    }
  });
  const done = (): void => timer?.cancel();
  // Keep the timer running until the response closes, because a server may send the headers and never finish the body.
  answer.then((begun) => begun.once('close', done), done);
  return answer;
}
