import { request as httpRequest, type IncomingHttpHeaders } from 'node:http';
import type { Duplex, Readable } from 'node:stream';
import { connect as tlsConnect } from 'node:tls';
import { createGunzip, createInflate } from 'node:zlib';
import type { KubeObject } from '../../schema/object.ts';
import { badRequest, StatusError } from '../../schema/status.ts';
import type { Links } from './links.ts';
import { unreachableNode } from './logs.ts';
import type { NodeEndpoint } from './node-endpoint.ts';
import { nodeOf } from './query.ts';

interface ProxyRequest {
  readonly method: string;
  /** The path and query for the server in the pod, starting with `/`. */
  readonly path: string;
  /** The client's headers. Pseudo-headers and hop-by-hop headers are not forwarded. */
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  readonly body: Readable;
  readonly pod: KubeObject;
  readonly port: number;
  /**
   * Whether to connect to the pod with TLS. The pod's certificate is not verified, because the pod is identified by its
   * IP address.
   */
  readonly secure: boolean;
  readonly endpoint: NodeEndpoint | null;
}

interface ProxyAnswer {
  readonly code: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Readable;
  /** The IP address and port of the pod that responded. */
  readonly host: string;
}

const ONE_HOP = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'proxy-authenticate',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
]);
/** Headers with API server credentials, which must not reach the pod. */
const PRIVATE = new Set(['authorization', 'x-remote-user', 'x-remote-group']);

/**
 * Parses the target of pods/proxy or services/proxy. The valid forms are `name`, `name:port` and `scheme:name:port`.
 * Returns null for anything else.
 */
export function parseProxyName(
  text: string,
): { readonly scheme: string; readonly name: string; readonly port: string } | null {
  const parts = text.split(':');
  if (parts.length === 1) return { scheme: '', name: parts[0]!, port: '' };
  if (parts.length === 2) return { scheme: '', name: parts[0]!, port: parts[1]! };
  if (parts.length === 3 && ['', 'http', 'https'].includes(parts[0]!))
    return { scheme: parts[0]!, name: parts[1]!, port: parts[2]! };
  return null;
}

const TO_PROXY = /^(?:\/+[^/]+){2}(?:\/+namespaces\/+[^/]+)?(?:\/+[^/]+){2}\/+proxy/;

/** Splits a path into the prefix up to `/proxy` and the path for the backend, preserving the client's exact encoding. */
export function splitPath(path: string): readonly [prefix: string, rest: string] {
  const prefix = TO_PROXY.exec(path)?.[0] ?? path;
  return [prefix, path.slice(prefix.length)];
}

/** Returns the pod's node and IP address. Throws 400 if either is missing. */
export function placeOf(pod: KubeObject): { readonly node: string; readonly address: string } {
  const node = nodeOf(pod);
  const address = (pod.status as { readonly podIP?: string } | undefined)?.podIP ?? '';
  if (node === '' || address === '') throw badRequest('address not allowed');
  return { node, address };
}

/** Forwards one plain HTTP request to a port of a pod. Throws 503 if the pod cannot be reached. */
export async function handleProxy(params: ProxyRequest): Promise<ProxyAnswer> {
  const { node, address } = placeOf(params.pod);
  if (params.endpoint === null) throw unreachableNode(node);
  try {
    return await exchange(params, await params.endpoint.connect(params.pod, params.port), `${address}:${params.port}`);
  } catch (error) {
    if (error instanceof StatusError) throw error;
    const why = error instanceof Error ? error.message : String(error);
    throw new StatusError(503, 'ServiceUnavailable', `error trying to reach service: ${why}`);
  }
}

function exchange(params: ProxyRequest, connection: Duplex, host: string): Promise<ProxyAnswer> {
  return new Promise((resolve, reject) => {
    const outgoing = httpRequest({
      method: params.method,
      path: params.path,
      headers: { ...passedOn(params.headers), host, connection: 'close' },
      createConnection: () =>
        params.secure ? tlsConnect({ socket: connection, rejectUnauthorized: false }) : connection,
    });
    outgoing.once('error', reject);
    outgoing.once('response', (incoming) => {
      const headers = Object.fromEntries(Object.entries(incoming.headers).filter(([name]) => !ONE_HOP.has(name)));
      resolve({ code: incoming.statusCode ?? 502, headers, body: incoming, host });
    });
    params.body.once('error', () => outgoing.destroy());
    params.body.pipe(outgoing);
  });
}

/** Rewrites a response's links to go through the proxy, as upstream's transport does (apimachinery pkg/util/proxy). */
export function throughProxy(
  { headers, body }: ProxyAnswer,
  links: Links,
  method: string,
): { readonly headers: Record<string, string | string[]>; readonly body: Readable } {
  const out: Record<string, string | string[]> = {};
  for (const [name, value] of Object.entries(headers)) if (value !== undefined) out[name] = value;
  if (typeof out.location === 'string') out.location = links.url(out.location);
  const encoding = String(out['content-encoding'] ?? '');
  const readable = encoding === '' || encoding === 'gzip' || encoding === 'deflate';
  if (!/^text\/html\b/i.test(String(out['content-type'] ?? '')) || !readable || method === 'HEAD') {
    return { headers: out, body };
  }
  delete out['content-length'];
  delete out['content-encoding'];
  const page = links.page();
  const plain = encoding === '' ? body : body.pipe(encoding === 'gzip' ? createGunzip() : createInflate());
  plain.once('error', (error) => page.destroy(error));
  return { headers: out, body: plain.pipe(page) };
}

function passedOn(headers: ProxyRequest['headers']): Record<string, string | string[]> {
  const out: Record<string, string | string[]> = {};
  for (const [name, value] of Object.entries(headers)) {
    const key = name.toLowerCase();
    if (value === undefined || key.startsWith(':') || ONE_HOP.has(key) || PRIVATE.has(key) || key === 'host') continue;
    out[key] = typeof value === 'string' ? value : [...value];
  }
  return out;
}
