import { createSocket, type Socket } from 'node:dgram';
import { createServer, type Server } from 'node:net';
import type { Packet } from 'dns-packet';
import { type Forwarder, framed, type Transport } from './adapters/forwarder.ts';
import { aliasQuestion, isRefusal, reply, serverFailure, withAliasTarget, withRecursion } from './answer.ts';
import { encodeReply, type Parts } from './encode.ts';
import type { DnsExchange } from './metrics.ts';
import type { Zone } from './zone.ts';

const UDP_LIMIT = 512;
/**
 * The maximum size of a UDP response with EDNS, which is the largest size that resolvers request. IP fragmentation is
 * not a concern, because the traffic stays on the host.
 */
const UDP_LIMIT_EDNS = 4096;
const CODES: Readonly<Record<number, string>> = {
  0: 'NOERROR',
  2: 'SERVFAIL',
  3: 'NXDOMAIN',
  4: 'NOTIMP',
  5: 'REFUSED',
};
const TCP_IDLE_MS = 10_000;

export interface DnsServer {
  readonly address: string;
  readonly port: number;
  close(): Promise<void>;
}

/** Per-client settings of a server, by client address. */
export interface DnsClients {
  /** Whether to serve the client. Rejected clients get no response. */
  admits(client: string): boolean;
  /** Whether this DNS server is the client's only nameserver. */
  isAlone(client: string): boolean;
  /** Resolves names outside the cluster. If omitted, nothing is forwarded. */
  readonly forward?: Forwarder;
}

interface DnsAddress {
  readonly address: string;
  readonly port: number;
}

const ANYBODY: DnsClients = { admits: () => true, isAlone: () => false };

/** Serves a zone over UDP and TCP on one address. Throws the bind error (address in use, permission denied). */
export async function serveDns(
  zone: Zone,
  options: DnsAddress,
  clients = ANYBODY,
  observe: (exchange: DnsExchange) => void = () => {},
): Promise<DnsServer> {
  const { default: codec } = await import('dns-packet');
  const { forward } = clients;
  /** Forwards what the zone cannot answer: either the whole query, or the lookup of a CNAME target. */
  const completed = async (
    own: Packet,
    message: Buffer,
    over: Transport,
    outside: Forwarder,
  ): Promise<Packet | Buffer> => {
    if (isRefusal(own)) return (await outside(message, over)) ?? serverFailure(own);
    const question = aliasQuestion(own, zone);
    if (question === null) return withRecursion(own);
    const query = codec.encode({ type: 'query', id: own.id, flags: codec.RECURSION_DESIRED, questions: [question] });
    let response = await outside(query, 'udp');
    if (response !== null && codec.decode(response).flag_tc) response = await outside(query, 'tcp');
    return response === null ? serverFailure(own) : withAliasTarget(own, codec.decode(response));
  };
  const answer: Respond = async (message, client, over) => {
    if (!clients.admits(client)) return null;
    const beganMs = performance.now();
    try {
      const request = codec.decode(message);
      if (request.type === 'response') return null;
      const edns = request.additionals?.find((additional) => additional.type === 'OPT') as
        | { udpPayloadSize?: number }
        | undefined;
      const udp = Math.min(UDP_LIMIT_EDNS, Math.max(UDP_LIMIT, edns?.udpPayloadSize ?? 0));
      const own = reply(request, zone, forward === undefined && clients.isAlone(client));
      const packet = forward === undefined ? own : await completed(own, message, over, forward);
      const limit = over === 'udp' ? udp : Number.POSITIVE_INFINITY;
      const bytes = Buffer.isBuffer(packet) ? packet : encodeReply(codec as unknown as Parts, packet, limit);
      observe({
        over,
        family: client.includes(':') ? 2 : 1,
        type: request.questions?.[0]?.type ?? '',
        code: CODES[bytes.readUInt8(3) & 15] ?? '',
        requestBytes: message.length,
        responseBytes: bytes.length,
        seconds: (performance.now() - beganMs) / 1000,
      });
      return bytes;
    } catch {
      // Not a valid DNS message, so send no response.
      return null;
    }
  };
  const tcp = await listenTcp(options, answer);
  const { port } = tcp.address() as { port: number };
  const udp = await listenUdp({ address: options.address, port }, answer).catch((error: unknown) => {
    tcp.close();
    throw error;
  });
  return {
    address: options.address,
    port,
    close: () =>
      new Promise((resolve) => {
        udp.close(() => tcp.close(() => resolve()));
      }),
  };
}

/** Answers one DNS message from the address `client`. Resolves with null if no response should be sent. */
type Respond = (message: Buffer, client: string, over: Transport) => Promise<Buffer | null>;

function listenUdp(at: DnsAddress, answer: Respond): Promise<Socket> {
  const socket = createSocket(at.address.includes(':') ? 'udp6' : 'udp4');
  socket.on('message', async (message, from) => {
    const bytes = await answer(message, from.address, 'udp');
    try {
      if (bytes !== null) socket.send(bytes, from.port, from.address);
    } catch {
      // The server was closed while the query was forwarded.
    }
  });
  return new Promise((resolve, reject) => {
    socket.once('error', reject);
    socket.bind(at.port, at.address, () => {
      socket.off('error', reject);
      socket.on('error', () => {});
      socket.unref();
      resolve(socket);
    });
  });
}

function listenTcp(at: DnsAddress, answer: Respond): Promise<Server> {
  const server = createServer((socket) => {
    const client = socket.remoteAddress ?? '';
    let pending: Buffer = Buffer.alloc(0);
    socket.setTimeout(TCP_IDLE_MS, () => socket.destroy());
    socket.on('error', () => socket.destroy());
    socket.on('data', (chunk) => {
      pending = Buffer.concat([pending, chunk]);
      while (pending.length >= 2 && pending.length >= 2 + pending.readUInt16BE(0)) {
        const length = pending.readUInt16BE(0);
        void answer(pending.subarray(2, 2 + length), client, 'tcp').then((bytes) =>
          bytes === null ? socket.destroy() : socket.write(framed(bytes)),
        );
        pending = pending.subarray(2 + length);
      }
    });
  });
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen(at.port, at.address, () => {
      server.off('error', reject);
      server.unref();
      resolve(server);
    });
  });
}
