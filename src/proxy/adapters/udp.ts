import { createSocket, type Socket } from 'node:dgram';
import type { Clock, Timer } from '../../base/clock.ts';
import type { Listener, Route, SocketAddress } from '../sockets.ts';
import type { Relays } from './relays.ts';

/**
 * A UDP flow is closed after this idle time. The value is Linux's conntrack timeout for a UDP flow that has had
 * replies.
 */
const IDLE_MS = 120_000;
/** The maximum number of flows per listener. Beyond it, the oldest flow is closed. */
const FLOWS_LIMIT = 4096;

interface Flow {
  readonly socket: Socket;
  readonly to: SocketAddress;
  usedMs: number;
}

/** Listens on one address. A client's datagrams go to the same endpoint until the flow is idle. */
export async function listenUdp(
  at: SocketAddress,
  route: Route,
  clock: Clock,
  relays: Pick<Relays, 'drops'>,
): Promise<Listener> {
  const server = createSocket(at.address.includes(':') ? 'udp6' : 'udp4');
  const flows = new Map<string, Flow>();
  let sweep: Timer | null = null;
  const end = (key: string): void => {
    flows.get(key)?.socket.close();
    flows.delete(key);
  };
  // A single timer expires idle flows. It runs only while there are flows.
  const arm = (): void => {
    sweep ??= clock.setTimer(IDLE_MS, () => {
      sweep = null;
      for (const [key, { usedMs }] of flows) if (clock.monotonic() - usedMs >= IDLE_MS) end(key);
      if (flows.size > 0) arm();
    });
  };
  const start = (key: string, client: SocketAddress): Flow | null => {
    const to = route.pick(client.address);
    if (to === null) return null;
    if (flows.size >= FLOWS_LIMIT) end(flows.keys().next().value!);
    const socket = createSocket('udp4');
    const flow: Flow = { socket, to, usedMs: 0 };
    flows.set(key, flow);
    socket.unref();
    socket.on('message', (message, from) => {
      if (from.address !== to.address || from.port !== to.port || relays.drops(to.address, client.address)) return;
      flow.usedMs = clock.monotonic();
      server.send(message, client.port, client.address);
    });
    socket.on('error', () => undefined);
    arm();
    return flow;
  };
  server.on('message', (message, { address, port }) => {
    const key = `${address}:${port}`;
    const flow = flows.get(key) ?? start(key, { address, port });
    if (flow === null || relays.drops(address, flow.to.address)) return;
    flow.usedMs = clock.monotonic();
    flow.socket.send(message, flow.to.port, flow.to.address);
  });
  await bind(server, at);
  return {
    close() {
      sweep?.cancel();
      for (const key of [...flows.keys()]) end(key);
      server.close();
    },
    keep(has) {
      for (const [key, { to }] of [...flows]) if (!has(to)) end(key);
    },
  };
}

function bind(server: Socket, at: SocketAddress): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.bind(at.port, at.address, () => {
      server.off('error', reject);
      server.on('error', () => undefined);
      server.unref();
      resolve();
    });
  });
}
