import { createSocket } from 'node:dgram';
import { connect, isIPv6 } from 'node:net';

export type Transport = 'udp' | 'tcp';

/** Resolves with the response of a nameserver outside the cluster, or null if none answers. */
export type Forwarder = (query: Buffer, over: Transport) => Promise<Buffer | null>;

export interface Nameserver {
  readonly address: string;
  readonly port: number;
}

/**
 * How long to wait for an upstream nameserver, as in CoreDNS. The client's resolver gives up after five seconds, so
 * this timeout must be shorter.
 */
const TIMEOUT_MS = 2000;
const MOST_AT_ONCE = 1000;
const HEADER_BYTES = 12;
const [SERVFAIL, REFUSED] = [2, 5];

/** Adds the two-byte length prefix that DNS uses over TCP. */
export function framed(message: Buffer): Buffer {
  const length = Buffer.alloc(2);
  length.writeUInt16BE(message.length);
  return Buffer.concat([length, message]);
}

const answers = (response: Buffer, query: Buffer): boolean =>
  response.length >= HEADER_BYTES && response.readUInt16BE(0) === query.readUInt16BE(0);

/** Sends a query to one nameserver. Each query uses a new socket, so that its source port is unpredictable. */
function ask({ address, port }: Nameserver, query: Buffer, over: Transport): Promise<Buffer | null> {
  return new Promise((resolve) => {
    const deadline = AbortSignal.timeout(TIMEOUT_MS);
    const done = new AbortController();
    const end = (response: Buffer | null): void => {
      done.abort();
      resolve(response);
    };
    deadline.addEventListener('abort', () => end(null));
    if (over === 'udp') {
      const socket = createSocket({ type: isIPv6(address) ? 'udp6' : 'udp4', signal: done.signal });
      socket.on('error', () => end(null));
      socket.on('message', (response) => answers(response, query) && end(response));
      socket.once('connect', () => socket.send(query, (error) => error && end(null)));
      socket.connect(port, address);
      return;
    }
    let received: Buffer = Buffer.alloc(0);
    const socket = connect({ host: address, port, signal: done.signal });
    socket.on('error', () => end(null)).on('close', () => end(null));
    socket.on('data', (chunk) => {
      received = Buffer.concat([received, chunk]);
      if (received.length < 2 || received.length < 2 + received.readUInt16BE(0)) return;
      const response = received.subarray(2, 2 + received.readUInt16BE(0));
      end(answers(response, query) ? response : null);
    });
    socket.write(framed(query));
  });
}

/**
 * Queries the nameservers in turn, as a resolver does. The list is read for each query, since a VPN may change the
 * nameservers.
 */
export function forwarder(nameservers: () => readonly Nameserver[]): Forwarder {
  let running = 0;
  return async (query, over) => {
    if (running >= MOST_AT_ONCE) return null;
    running++;
    try {
      for (const nameserver of nameservers()) {
        const response = await ask(nameserver, query, over);
        if (response !== null && ![SERVFAIL, REFUSED].includes(response.readUInt8(3) & 15)) return response;
      }
      return null;
    } finally {
      running--;
    }
  };
}
