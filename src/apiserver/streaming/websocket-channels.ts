import { Readable, Writable } from 'node:stream';
import type { RawData, WebSocket } from 'ws';
import { noteStreamed } from '../../base/streamed-bytes.ts';
import {
  type CommandEnd,
  endStatus,
  endText,
  parseResize,
  type RemoteCommandChannels,
  type RemoteCommandOptions,
} from './remote-command.ts';

const STDIN = 0;
const STDOUT = 1;
const STDERR = 2;
const ERROR = 3;
const RESIZE = 4;
const CLOSE = 255;
const BATCH_BYTES = 256 * 1024;

/** The subprotocols of exec and attach. v5 can signal EOF on stdin. v4 and v5 send a Status on the error channel; older ones send text. */
export const COMMAND_PROTOCOLS = [
  'v5.channel.k8s.io',
  'v4.channel.k8s.io',
  'v4.base64.channel.k8s.io',
  'channel.k8s.io',
  'base64.channel.k8s.io',
] as const;

/**
 * Multiplexes channels over a WebSocket. Each message is a channel byte and the payload; the base64 variants use a digit and base64 text.
 */
export class ChannelSocket {
  readonly #ws: WebSocket;
  readonly #base64: boolean;
  /** The streams from `source()` whose buffers are full. The WebSocket stays paused until this set is empty. */
  readonly #full = new Set<Readable>();

  constructor(ws: WebSocket, protocol: string) {
    this.#ws = ws;
    this.#base64 = protocol.includes('base64');
  }

  send(channel: number, payload: Buffer | readonly Buffer[], done?: (error?: Error | null) => void): void {
    const bytes = Buffer.concat([Buffer.of(channel), ...[payload].flat()]);
    noteStreamed(bytes.length);
    const message = this.#base64 ? `${channel}${bytes.toString('base64', 1)}` : bytes;
    this.#ws.send(message, { binary: !this.#base64 }, done);
  }

  onMessage(callback: (channel: number, payload: Buffer) => void): void {
    this.#ws.on('message', (data: RawData) => {
      const bytes = data as Buffer;
      if (bytes.length === 0) return;
      noteStreamed(bytes.length);
      if (this.#base64) callback(bytes[0]! - 0x30, Buffer.from(bytes.toString('latin1', 1), 'base64'));
      else callback(bytes[0]!, bytes.subarray(1));
    });
  }

  /**
   * Returns a Writable that sends on `channel`. Chunks written while the socket is busy are combined into one message,
   * which is much cheaper than one message per chunk.
   */
  sink(channel: number): Writable {
    return new Writable({
      highWaterMark: BATCH_BYTES,
      writev: (chunks, done) =>
        this.send(
          channel,
          chunks.map(({ chunk }) => chunk),
          done,
        ),
    });
  }

  /**
   * Returns a Readable that emits the payloads passed to its `feed` method. While its buffer is full, the whole
   * WebSocket is paused.
   */
  source(): Readable & { feed(payload: Buffer): void } {
    const release = (): void => {
      this.#full.delete(readable);
      if (this.#full.size === 0) this.#ws.resume();
    };
    const readable: Readable = new Readable({ read: release, highWaterMark: 4 * BATCH_BYTES }).on('close', release);
    const feed = (payload: Buffer): void => {
      if (readable.readableEnded || readable.destroyed || payload.length === 0 || readable.push(payload)) return;
      this.#full.add(readable);
      this.#ws.pause();
    };
    return Object.assign(readable, { feed });
  }
}

/**
 * Creates the exec or attach channels for a WebSocket. The subprotocol must be in COMMAND_PROTOCOLS; an empty string
 * means `channel.k8s.io`.
 */
export function websocketChannels(
  ws: WebSocket,
  protocol: string,
  options: RemoteCommandOptions,
): RemoteCommandChannels {
  const socket = new ChannelSocket(ws, protocol);
  const stdin = options.stdin ? socket.source() : null;
  let stdinOpen = true;
  const endStdin = (): void => {
    if (stdinOpen) stdin?.push(null);
    stdinOpen = false;
  };
  let resized: ((width: number, height: number) => void) | null = null;
  socket.onMessage((channel, payload) => {
    if (channel === STDIN && stdinOpen) stdin?.feed(payload);
    else if (channel === CLOSE && payload[0] === STDIN && protocol.startsWith('v5.')) endStdin();
    else if (channel === RESIZE) {
      const size = parseResize(payload.toString());
      if (size !== null && options.tty) resized?.(size.width, size.height);
    }
  });
  const closed = new Promise<void>((resolve) => ws.once('close', () => resolve()));
  void closed.then(endStdin);
  if (!protocol.startsWith('v5.')) {
    // Send an empty message, because older clients wait for the first message as a sign that the command has started.
    socket.send(options.stdout ? STDOUT : options.stderr ? STDERR : ERROR, Buffer.alloc(0));
  }
  const status = protocol.startsWith('v4.') || protocol.startsWith('v5.');
  return {
    stdin,
    stdout: options.stdout ? socket.sink(STDOUT) : null,
    stderr: options.stderr ? socket.sink(STDERR) : null,
    onResize(callback) {
      resized = callback;
    },
    finish(end: CommandEnd) {
      const text = status ? JSON.stringify(endStatus(end)) : endText(end);
      if (text !== '') socket.send(ERROR, Buffer.from(text));
      ws.close(1000);
    },
    closed,
  };
}
