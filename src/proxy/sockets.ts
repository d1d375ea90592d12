import type { Clock } from '../base/clock.ts';

export interface SocketAddress {
  readonly address: string;
  readonly port: number;
}

/** Routes each new client of a listener. */
export interface Route {
  /** Returns the destination, or null to reject the client. */
  pick(client: string): SocketAddress | null;
}

export interface Listener {
  /** Stops accepting clients. Open TCP connections continue. The address is free when this returns. */
  close(): void;
  /**
   * Closes the UDP flows to endpoints for which `has` returns false. A TCP listener does nothing here, because a TCP
   * connection ends by itself when its peer closes.
   */
  keep(has: (endpoint: SocketAddress) => boolean): void;
}

/** The host socket operations that the proxy needs. */
export interface Sockets {
  /**
   * `tcp` and `udp` start listening on an address. They reject with the bind error, whose `code` is EADDRINUSE or
   * EACCES, for example.
   */
  tcp(at: SocketAddress, route: Route): Promise<Listener>;
  udp(at: SocketAddress, route: Route, clock: Clock): Promise<Listener>;
  /** Closes every connection immediately. */
  destroy(): void;
}
