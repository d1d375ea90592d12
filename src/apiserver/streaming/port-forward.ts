import type { Duplex } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { WebSocket } from 'ws';
import type { Clock, Timer } from '../../base/clock.ts';
import { badRequest } from '../../schema/status.ts';
import { SpdyConnection } from './spdy/connection.ts';
import type { SpdyStream } from './spdy/stream.ts';
import { ChannelSocket } from './websocket-channels.ts';

export const PORT_FORWARD_PROTOCOL = 'portforward.k8s.io';
/** WebSocket subprotocol whose messages carry the bytes of a SPDY connection. */
export const PORT_FORWARD_TUNNEL = 'SPDY/3.1+portforward.k8s.io';
export const PORT_FORWARD_CHANNELS = ['v4.channel.k8s.io', 'v4.base64.channel.k8s.io'] as const;

const PAIR_TIMEOUT_MS = 30_000;
/** After the pod has stopped sending, the client's data is still forwarded for this long, as in containerd. */
const LISTEN_MS = 1_000;

/** The pod whose ports are forwarded. Error messages from `connect` are passed to the client unchanged. */
export interface ForwardTarget {
  readonly podUid: string;
  connect(port: number): Promise<Duplex>;
}

interface Pair {
  error?: SpdyStream;
  data?: SpdyStream;
  timer: Timer;
}

/**
 * Serves port-forward on a SPDY transport until the transport closes. For each forwarded TCP connection, the client
 * opens an `error` and a `data` stream with the same `requestID` header (KEP-4006). A client that omits the header
 * opens the data stream right after the error stream, so those streams are paired by their consecutive stream IDs.
 */
export async function servePortForward(transport: Duplex, target: ForwardTarget, clock: Clock): Promise<void> {
  const pairs = new Map<string, Pair>();
  const onStream = (stream: SpdyStream): void => {
    const type = stream.header('streamType');
    const port = forwardPort(stream.header('port'));
    if (port === null || (type !== 'error' && type !== 'data')) {
      stream.reset();
      return;
    }
    const id = stream.header('requestID') || String(type === 'error' ? stream.streamId : stream.streamId - 2);
    let pair = pairs.get(id);
    if (pair === undefined) {
      pair = { timer: clock.setTimer(PAIR_TIMEOUT_MS, () => expire(pairs, id)) };
      pairs.set(id, pair);
    }
    if (pair[type] !== undefined) {
      stream.reset();
      return;
    }
    stream.accept();
    pair[type] = stream;
    if (pair.error !== undefined && pair.data !== undefined) {
      pair.timer.cancel();
      pairs.delete(id);
      void forward(pair.data, pair.error, port, target, clock);
    }
  };
  const connection = new SpdyConnection(transport, { role: 'server', onStream });
  await connection.closed;
  for (const pair of pairs.values()) pair.timer.cancel();
}

function forwardPort(text: string): number | null {
  const port = /^\d+$/.test(text) ? Number(text) : 0;
  return port >= 1 && port <= 65535 ? port : null;
}

function expire(pairs: Map<string, Pair>, id: string): void {
  const pair = pairs.get(id);
  pairs.delete(id);
  pair?.error?.write('timed out waiting for both the error and the data stream of the request', () =>
    pair.error?.reset(),
  );
  pair?.data?.reset();
}

async function forward(
  data: SpdyStream,
  error: SpdyStream,
  port: number,
  target: ForwardTarget,
  clock: Clock,
): Promise<void> {
  error.resume();
  let remote: Duplex;
  try {
    remote = await target.connect(port);
  } catch (failure) {
    error.end(failureText(port, target, failure));
    data.reset();
    return;
  }
  const sent = passOn(data, remote);
  try {
    await pipeline(remote, data);
    // Clients up to Kubernetes 1.30 do not close their side until the error stream has ended. So end the error stream
    // now, as soon as the pod's output has ended.
    error.end();
  } catch (failure) {
    // Report an error only if the pod reset its connection. A reset by the client just ends both directions.
    if ((failure as NodeJS.ErrnoException).code === 'ECONNRESET') error.end(failureText(port, target, failure));
    else error.end();
  }
  const limit = clock.setTimer(LISTEN_MS, () => remote.destroy());
  await sent;
  limit.cancel();
  data.destroy();
}

/**
 * Copies client data to the pod until the pod's connection closes. The client's stream must stay open after that,
 * because the pod's last output may still be in flight. This function therefore uses `pipe` rather than `pipeline`,
 * which would destroy the client's stream.
 */
async function passOn(data: Duplex, remote: Duplex): Promise<void> {
  data.once('close', () => data.readableEnded || remote.destroy());
  data.pipe(remote);
  await new Promise((resolve) => remote.once('close', resolve));
  data.resume();
}

function failureText(port: number, target: ForwardTarget, failure: unknown): string {
  const why = failure instanceof Error ? failure.message : String(failure);
  return `error forwarding port ${port} to pod ${target.podUid}, uid : ${why}`;
}

/**
 * Returns the ports for the older WebSocket protocol. Reads the query parameters `ports` and `port`. Each can be
 * repeated and can hold a comma-separated list. Throws 400 for a missing or invalid port.
 */
export function portsOf(query: URLSearchParams): number[] {
  const texts = [...query.getAll('ports'), ...query.getAll('port')].flatMap((value) => value.split(','));
  if (texts.length === 0) throw badRequest('query parameter "port" is required');
  return texts.map((text) => {
    const port = forwardPort(text);
    if (port === null)
      throw badRequest(
        `query parameter "port" cannot be ${JSON.stringify(text)}: it must be a port number from 1 to 65535`,
      );
    return port;
  });
}

/**
 * Serves port-forward over the older WebSocket protocol, which uses numbered channels instead of SPDY streams.
 * `ports[i]` uses data channel 2i and error channel 2i+1. The first message on each channel is the port number.
 */
export async function servePortForwardChannels(
  ws: WebSocket,
  protocol: string,
  ports: readonly number[],
  target: ForwardTarget,
): Promise<void> {
  const socket = new ChannelSocket(ws, protocol);
  const sources = ports.map(() => socket.source());
  socket.onMessage((channel, payload) => {
    if (channel % 2 === 0) sources[channel / 2]?.feed(payload);
  });
  const closed = new Promise<void>((resolve) => ws.once('close', () => resolve()));
  void closed.then(() => {
    for (const source of sources) source.push(null);
  });
  for (const [index, port] of ports.entries()) {
    const number = Buffer.alloc(2);
    number.writeUInt16LE(port, 0);
    socket.send(2 * index, number);
    socket.send(2 * index + 1, number);
  }
  const failed = (index: number, error: unknown): void =>
    socket.send(2 * index + 1, Buffer.from(failureText(ports[index]!, target, error)));
  await Promise.all(
    ports.map(async (port, index) => {
      try {
        const remote = await target.connect(port);
        void closed.then(() => remote.destroy());
        // A WebSocket channel cannot be half-closed, so forwarding to the pod stops as soon as the pod's output ends.
        pipeline(sources[index]!, remote).catch(() => undefined);
        await pipeline(remote, socket.sink(2 * index));
      } catch (error) {
        if (ws.readyState === ws.OPEN) failed(index, error);
      }
    }),
  );
  // The socket may be paused for a stream that is no longer read. Resume it to receive the client's close frame.
  ws.resume();
  ws.close(1000);
  await closed;
}
