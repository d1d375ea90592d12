import { connect, createServer, type Socket } from 'node:net';
import type { Listener, Route, SocketAddress } from '../sockets.ts';
import type { Relays } from './relays.ts';

/**
 * The idle time before TCP keepalive probes start. The probes detect pods that disappeared without closing their
 * connections.
 */
const KEEP_ALIVE_MS = 60_000;
const TRANSPARENT = { allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS };

/** Listens on one address and relays each connection unchanged, including half-closes. */
export function listenTcp(at: SocketAddress, route: Route, relays: Relays): Promise<Listener> {
  // `pauseOnConnect` keeps the client's data unread until the connection to the endpoint is open.
  const server = createServer({ ...TRANSPARENT, pauseOnConnect: true }, (client) => {
    const to = route.pick(client.remoteAddress ?? '');
    if (to === null) client.resetAndDestroy();
    else if (relays.separates(client.remoteAddress ?? '', to.address)) relays.ignore(client, to.address);
    else relay(client, to, relays);
  });
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host: at.address, port: at.port }, () => {
      server.off('error', reject);
      // Ignore accept errors, such as running out of file descriptors. The waiting clients are accepted once
      // descriptors are available again.
      server.on('error', () => undefined);
      server.unref();
      resolve({ close: () => void server.close(), keep: () => undefined });
    });
  });
}

function relay(client: Socket, to: SocketAddress, relays: Relays): void {
  const upstream = connect({ host: to.address, port: to.port, ...TRANSPARENT });
  const tie = (one: Socket, other: Socket): void => {
    one.on('error', () => other.resetAndDestroy());
    one.on('close', () => {
      // Destroy the other socket only if this socket closed abruptly. After a clean close, the other socket must still
      // flush its remaining data.
      if (!one.readableEnded) other.destroy();
    });
  };
  relays.add({ client, upstream, endpoint: to });
  tie(client, upstream);
  tie(upstream, client);
  upstream.once('connect', () => {
    client.pipe(upstream);
    upstream.pipe(client);
  });
}
