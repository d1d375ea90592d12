import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { connect, isIP, isIPv6, type Socket } from 'node:net';
import { type ConnectionOptions, connect as connectTls } from 'node:tls';
import { hostOf } from './http-proxy-url.ts';

const HANDSHAKE_MS = 30_000;
const DEFAULT_PORTS: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443 };
const SOCKS_PORT = 1080;

/** Opens a socket to the proxy itself. `tls` holds the trust settings, and is used only for an HTTPS proxy. */
export function connectToProxy(proxy: URL, tls: ConnectionOptions): Socket {
  const address = { host: hostOf(proxy), port: Number(proxy.port) || (DEFAULT_PORTS[proxy.protocol] ?? SOCKS_PORT) };
  if (proxy.protocol !== 'https:') return connect(address);
  return connectTls({ ...tls, ...address, ...(isIP(address.host) === 0 ? { servername: address.host } : {}) });
}

export function proxyHeaders({ username, password }: URL): Record<string, string> {
  if (username === '' && password === '') return {};
  const credentials = Buffer.from(`${decodeURIComponent(username)}:${decodeURIComponent(password)}`);
  return { 'proxy-authorization': `Basic ${credentials.toString('base64')}` };
}

/** Opens a tunnel to `host` over a socket to a proxy. The proxy resolves the name. Destroys the socket on failure. */
export async function openTunnel(socket: Socket, proxy: URL, host: string, port: number): Promise<void> {
  const late = (): void => void socket.destroy(new Error(`no response within ${HANDSHAKE_MS / 1000} s`));
  const timer = setTimeout(late, HANDSHAKE_MS).unref();
  const failed = new Promise<never>((_, reject) => {
    socket.on('error', reject).on('close', () => reject(new Error('the connection was closed')));
  });
  try {
    await Promise.race([
      failed,
      (proxy.protocol.startsWith('socks') ? socksConnect : httpConnect)(socket, proxy, host, port),
    ]);
  } catch (error) {
    socket.destroy();
    const { message, code } = error as NodeJS.ErrnoException;
    throw Object.assign(new Error(`cannot connect to ${host}:${port} through the proxy ${proxy.host}: ${message}`), {
      code,
    });
  } finally {
    clearTimeout(timer);
  }
}

async function httpConnect(socket: Socket, proxy: URL, host: string, port: number): Promise<void> {
  const path = `${isIPv6(host) ? `[${host}]` : host}:${port}`;
  const headers = { host: path, connection: 'keep-alive', ...proxyHeaders(proxy) };
  const outgoing = request({ method: 'CONNECT', path, headers, createConnection: () => socket }).end();
  const [{ statusCode, statusMessage }] = (await once(outgoing, 'connect')) as [IncomingMessage];
  if (statusCode !== 200) throw new Error(`it responded with ${statusCode} ${statusMessage}`);
}

async function socksConnect(socket: Socket, proxy: URL, host: string, port: number): Promise<void> {
  const [{ default: socks }] = await Promise.all([import('socks'), once(socket, 'connect')]);
  const login = { userId: decodeURIComponent(proxy.username), password: decodeURIComponent(proxy.password) };
  await socks.SocksClient.createConnection({
    command: 'connect',
    existing_socket: socket,
    proxy: { type: 5, host: hostOf(proxy), port: socket.remotePort ?? SOCKS_PORT, ...login },
    destination: { host, port },
  });
}
