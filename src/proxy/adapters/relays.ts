import type { Socket } from 'node:net';
import type { SocketAddress } from '../sockets.ts';

/** An injected network partition. Returns true if packets from one address to the other are dropped. */
export type Barrier = (from: string, to: string) => boolean;

/** One direction of one TCP connection. */
export interface Flow {
  readonly from: SocketAddress;
  readonly to: SocketAddress;
}

interface Relay {
  readonly client: Socket;
  readonly upstream: Socket;
  readonly endpoint: SocketAddress;
}

/**
 * Applies injected network partitions (barriers) to traffic that goes through a Service. Dropping packets between two
 * pod IPs misses that traffic, because the proxy connects to endpoints from the host's address. This class therefore
 * tracks the client and the endpoint of each TCP connection that the proxy relays.
 */
export class Relays {
  readonly #open = new Set<Relay>();
  readonly #barriers = new Set<Barrier>();
  /** Clients that connected across a barrier, with the address of their endpoint. */
  readonly #ignored = new Map<Socket, { readonly client: string; readonly endpoint: string }>();

  add(relay: Relay): void {
    this.#open.add(relay);
    let sockets = 2;
    for (const socket of [relay.client, relay.upstream])
      socket.once('close', () => {
        if (--sockets === 0) this.#open.delete(relay);
      });
  }

  drops(from: string, to: string): boolean {
    for (const barrier of this.#barriers) if (barrier(unmapped(from), unmapped(to))) return true;
    return false;
  }

  /**
   * Whether packets between two addresses are dropped in at least one direction. That is enough to prevent a TCP
   * handshake.
   */
  separates(one: string, other: string): boolean {
    return this.drops(one, other) || this.drops(other, one);
  }

  /**
   * Imitates dropped packets for a client that connected across a barrier. The kernel has already accepted the
   * connection, so the proxy simply never responds. The connection is reset when the barrier is lifted.
   */
  ignore(socket: Socket, endpoint: string): void {
    this.#ignored.set(socket, { client: socket.remoteAddress ?? '', endpoint });
    socket.on('error', () => undefined);
    socket.once('end', () => socket.destroy());
    socket.once('close', () => this.#ignored.delete(socket));
    socket.resume();
  }

  /** Adds a barrier for new connections and for datagrams. Returns a function that lifts it. */
  raise(barrier: Barrier): () => void {
    this.#barriers.add(barrier);
    return () => {
      this.#barriers.delete(barrier);
      for (const [socket, { client, endpoint }] of this.#ignored)
        if (!this.separates(client, endpoint)) socket.resetAndDestroy();
    };
  }

  /**
   * Finds the open connections that cross the barrier, and returns the flows to drop for each of them. The flows cover
   * both legs of a connection: between client and proxy, and between proxy and endpoint.
   */
  crossing(barrier: Barrier): Flow[][] {
    return [...this.#open].flatMap(({ client, upstream, endpoint }) => {
      const pod = at(client.remoteAddress, client.remotePort);
      const service = at(client.localAddress, client.localPort);
      const proxy = at(upstream.localAddress, upstream.localPort);
      if (pod === null || service === null || proxy === null) return [];
      const requests = [flow(pod, service), flow(proxy, endpoint)];
      const flows = [
        ...(barrier(pod.address, endpoint.address) ? requests : []),
        ...(barrier(endpoint.address, pod.address) ? requests.map(({ from, to }) => flow(to, from)) : []),
      ];
      return flows.length === 0 ? [] : [flows];
    });
  }

  destroy(): void {
    for (const { client, upstream } of this.#open) for (const socket of [client, upstream]) socket.destroy();
    for (const socket of this.#ignored.keys()) socket.destroy();
  }
}

const flow = (from: SocketAddress, to: SocketAddress): Flow => ({ from, to });

/**
 * Builds the address of one end of a socket, or returns null if the socket is closed. The `::ffff:` prefix, which a
 * listener on `::` adds to IPv4 addresses, is removed.
 */
const at = (address: string | undefined, port: number | undefined): SocketAddress | null =>
  address === undefined || port === undefined ? null : { address: unmapped(address), port };

const unmapped = (address: string): string => address.replace(/^::ffff:/, '');
