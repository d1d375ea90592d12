import { type Agent, type ClientRequest, Agent as PlainAgent } from 'node:http';
import { Agent as SecureAgent } from 'node:https';
import { isIP, isIPv6, type Socket } from 'node:net';
import {
  type ConnectionOptions,
  checkServerIdentity,
  createSecureContext,
  rootCertificates,
  type SecureContext,
} from 'node:tls';
import { type Environment, proxyFromEnvironment } from './http-proxy-url.ts';
import { connectToProxy, openTunnel, proxyHeaders } from './http-tunnel.ts';

/** After this idle time, Node.js sends a TCP keep-alive probe every second and drops the connection after ten unanswered probes. */
const KEEP_ALIVE_AFTER_MS = 15_000;

interface AgentSettings {
  readonly secure: boolean;
  /** PEM. Default: Node's CAs. */
  readonly ca?: string | undefined;
  /** The name to verify the server's certificate against, if it differs from the host. */
  readonly servername?: string | undefined;
  readonly insecure?: boolean | undefined;
  readonly proxyUrl?: string | undefined;
  /**
   * True if the agent is used for upgrade requests, such as WebSockets. An HTTP proxy forwards such requests only
   * through a CONNECT tunnel, so the agent then opens a tunnel even for plain HTTP.
   */
  readonly upgrades?: boolean;
  readonly maxSockets?: number;
}

interface Destination extends Pick<ConnectionOptions, 'cert' | 'key' | 'secureContext'> {
  readonly host: string;
  readonly port: number | string;
  readonly socket?: Socket;
}

/** The methods of an agent that are meant to be overridden; Node's types leave them out. */
interface AgentHooks {
  createConnection(options: Destination, done?: (error: Error | null, socket?: Socket) => void): Socket | undefined;
  addRequest(request: ClientRequest, options: Destination): void;
}

/**
 * Creates a connection pool that connects directly or through a proxy. TCP keep-alive is enabled as soon as a socket
 * opens, rather than when it first becomes idle.
 */
export function createAgent(settings: AgentSettings): Agent {
  const { secure, ca, servername, insecure, proxyUrl, maxSockets = Number.POSITIVE_INFINITY } = settings;
  const pool = { keepAlive: true, keepAliveMsecs: KEEP_ALIVE_AFTER_MS, maxSockets };
  // As Go does, trust an intermediate CA in the bundle even if its root CA is not in the bundle.
  const trust = { rejectUnauthorized: insecure !== true, allowPartialTrustChain: true };
  const tls = { ...trust, ...(ca === undefined ? {} : { ca }), ...expectedName(servername) };
  const agent = secure ? new SecureAgent({ ...pool, ...tls }) : new PlainAgent(pool);
  const hooks = agent as unknown as AgentHooks;
  if (secure) reuseSecureContext(hooks, tls);
  const connect = hooks.createConnection.bind(agent);
  if (proxyUrl === undefined) {
    hooks.createConnection = (options) => connect(options)?.setKeepAlive(true, KEEP_ALIVE_AFTER_MS);
    return agent;
  }
  const proxy = new URL(proxyUrl);
  const proxyTls: ConnectionOptions = ca === undefined ? trust : { ...trust, ca: [...rootCertificates, ca] };
  const dial = (): Socket => connectToProxy(proxy, proxyTls).setKeepAlive(true, KEEP_ALIVE_AFTER_MS).setNoDelay();
  if (!secure && settings.upgrades !== true && proxy.protocol.startsWith('http')) {
    hooks.createConnection = dial;
    sendAbsoluteUrls(hooks, proxy);
    return agent;
  }
  const connecting = new Set<Socket>();
  hooks.createConnection = (options, done) => {
    const socket = dial();
    connecting.add(socket);
    openTunnel(socket, proxy, options.host, Number(options.port))
      .then(() => (secure ? connect({ ...options, socket }) : socket))
      .finally(() => connecting.delete(socket))
      .then(
        (opened) => done?.(null, opened),
        (error: Error) => {
          socket.destroy();
          done?.(error);
        },
      );
    return undefined;
  };
  const destroy = agent.destroy.bind(agent);
  agent.destroy = () => {
    for (const socket of connecting) socket.destroy();
    destroy();
  };
  return agent;
}

/**
 * Reuses one TLS context for all connections. Node.js would otherwise parse the certificates for each of them, which
 * can take a third of a second.
 */
function reuseSecureContext(hooks: AgentHooks, tls: ConnectionOptions): void {
  const connect = hooks.createConnection.bind(hooks);
  let last: { readonly cert: unknown; readonly key: unknown; readonly context: SecureContext } | undefined;
  hooks.createConnection = (options) => {
    const { cert, key } = options;
    if (last === undefined || last.cert !== cert || last.key !== key)
      last = { cert, key, context: createSecureContext({ ...tls, cert, key }) };
    return connect({ ...options, secureContext: last.context });
  };
}

/**
 * Returns the TLS options that verify the server's certificate against `name`. If `name` is an IP address, it is
 * verified but not sent as SNI, which allows only host names (RFC 6066).
 */
function expectedName(name: string | undefined): ConnectionOptions {
  if (name === undefined) return {};
  if (isIP(name) === 0) return { servername: name };
  return { servername: '', checkServerIdentity: (_host, certificate) => checkServerIdentity(name, certificate) };
}

/**
 * Creates an agent for any number of hosts. The proxy variables in `env` decide which hosts are reached through a
 * proxy.
 */
export function createEnvironmentAgent(settings: AgentSettings, env: Environment): Agent {
  const direct = createAgent(settings);
  const hooks = direct as unknown as AgentHooks;
  const addDirectly = hooks.addRequest.bind(direct);
  let proxied: Agent | undefined;
  hooks.addRequest = (request, options) => {
    const host = isIPv6(options.host) ? `[${options.host}]` : options.host;
    const proxyUrl = proxyFromEnvironment(`${settings.secure ? 'https' : 'http'}://${host}:${options.port}`, env);
    if (proxyUrl === undefined) return addDirectly(request, options);
    proxied ??= createAgent({ ...settings, proxyUrl });
    (proxied as unknown as AgentHooks).addRequest(Object.assign(request, { agent: proxied }), options);
  };
  const destroy = direct.destroy.bind(direct);
  direct.destroy = () => {
    proxied?.destroy();
    destroy();
  };
  return direct;
}

/**
 * Makes the agent send plain HTTP requests to the proxy with absolute URLs, instead of through a CONNECT tunnel.
 * Proxies expect this form, and often refuse CONNECT to plain HTTP ports.
 */
function sendAbsoluteUrls(hooks: AgentHooks, proxy: URL): void {
  const add = hooks.addRequest.bind(hooks);
  hooks.addRequest = (request, options) => {
    request.path = `http://${request.getHeader('host')}${request.path}`;
    for (const [name, value] of Object.entries(proxyHeaders(proxy))) request.setHeader(name, value);
    add(request, options);
  };
}

export function closeIdleSockets(agent: Agent): void {
  for (const socket of Object.values(agent.freeSockets).flat()) socket?.destroy();
}
