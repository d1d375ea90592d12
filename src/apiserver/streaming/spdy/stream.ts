import { Duplex } from 'node:stream';
import { RESET } from './frames.ts';
import type { SpdyHeaders } from './headers.ts';

/** The connection methods that a stream uses. */
export interface StreamOwner {
  sendData(streamId: number, chunk: Buffer, fin: boolean, done: (error?: Error | null) => void): void;
  sendReply(streamId: number): void;
  sendReset(streamId: number, status: number): void;
  sendWindowUpdate(streamId: number, bytes: number): void;
  forget(streamId: number): void;
}

/**
 * When a stream has buffered this many unread bytes, the server stops reading from the whole connection. The limit is
 * high because a client may send data on one stream before it opens the next. If the server stopped reading then, it
 * would not see the frame that opens the next stream.
 */
const MAX_UNREAD_BYTES = 4 << 20;

/**
 * One SPDY stream. `end()` half-closes the stream. `destroy()` resets the stream unless both sides have already ended.
 */
export class SpdyStream extends Duplex {
  readonly streamId: number;
  readonly headers: SpdyHeaders;
  readonly #owner: StreamOwner;
  #remoteEnded = false;
  #localEnded = false;
  #wasReset = false;
  #wanted: (() => void) | null = null;

  constructor(owner: StreamOwner, streamId: number, headers: SpdyHeaders) {
    super({ allowHalfOpen: true, readableHighWaterMark: 256 * 1024 });
    this.#owner = owner;
    this.streamId = streamId;
    this.headers = headers;
    this.on('error', () => undefined);
  }

  /** First value of a header, '' when absent. */
  header(name: string): string {
    return this.headers.get(name.toLowerCase())?.[0] ?? '';
  }

  /** Accepts a stream that the peer opened. Call this method before writing to the stream. */
  accept(): void {
    this.#owner.sendReply(this.streamId);
  }

  /** Aborts both directions of the stream by sending RST_STREAM. `status` is one of the `RESET` codes. */
  reset(status: number = RESET.cancel): void {
    if (this.destroyed) return;
    this.#wasReset = true;
    this.#owner.sendReset(this.streamId, status);
    this.destroy();
  }

  /** Called by the connection with received bytes; resolves when the reader has room again. */
  deliver(chunk: Buffer, fin: boolean): Promise<void> {
    if (this.destroyed || this.#remoteEnded) return Promise.resolve();
    if (chunk.length > 0) this.push(chunk);
    if (chunk.length > 0) this.#owner.sendWindowUpdate(this.streamId, chunk.length);
    if (fin) {
      this.#remoteEnded = true;
      this.push(null);
    }
    if (this.readableLength <= MAX_UNREAD_BYTES || fin) return Promise.resolve();
    return new Promise((resolve) => {
      this.#wanted = resolve;
    });
  }

  /** Called by the connection when the peer resets the stream. Buffered data stays readable if the peer had sent FIN. */
  peerReset(): void {
    this.#wasReset = true;
    if (this.#remoteEnded && !this.readableEnded) this.once('end', () => this.destroy());
    else this.destroy();
  }

  /** Called when the connection closes. Buffered data stays readable if the peer had sent FIN. */
  connectionClosed(): void {
    if (!this.#remoteEnded) this.peerReset();
    else {
      this.#wasReset = true;
      this.end();
    }
  }

  override _read(): void {
    this.release();
  }

  /** Resolves the promise of a waiting `deliver` call, so that the connection continues to read frames. */
  release(): void {
    const wanted = this.#wanted;
    this.#wanted = null;
    wanted?.();
  }

  override _write(chunk: Buffer, _encoding: string, done: (error?: Error | null) => void): void {
    this.#owner.sendData(this.streamId, chunk, false, done);
  }

  override _final(done: (error?: Error | null) => void): void {
    this.#localEnded = true;
    if (this.#wasReset) done();
    else this.#owner.sendData(this.streamId, Buffer.alloc(0), true, done);
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.release();
    if (!this.#wasReset && !(this.#remoteEnded && this.#localEnded)) this.#owner.sendReset(this.streamId, RESET.cancel);
    this.#owner.forget(this.streamId);
    done(error);
  }
}
