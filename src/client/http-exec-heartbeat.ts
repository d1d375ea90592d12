import type { Socket } from 'node:net';
import type { WebSocket } from 'ws';
import type { Clock, Timer } from '../base/clock.ts';
import { timedOut } from './http-deadline.ts';

/**
 * The ping interval, as in kubectl. Pings also keep load balancers from closing the connection while the command prints
 * nothing.
 */
const PING_MS = 5000;
/** An upper bound on the size of a pong, including framing. */
const PONG_BYTES = 256;
const SILENCE_MS = 45_000;
/**
 * How long the server may stay silent while it has a backlog of unread input. When a command does not read its stdin,
 * the server stops reading the connection. Even a healthy server then cannot answer pings, so SILENCE_MS would be too
 * short.
 */
const SILENCE_BEHIND_INPUT_MS = 600_000;
/**
 * This much input fits into the stdin pipe of any command. Only a larger amount of unread input can block the server,
 * so SILENCE_BEHIND_INPUT_MS applies only above this size.
 */
const BUFFERED_INPUT_BYTES = 16 * 1024;

/** Pings the server during an exec and reports when it stops responding, including during the handshake. */
export class Heartbeat {
  readonly #socket: WebSocket;
  readonly #clock: Clock;
  readonly #onDead: (error: Error) => void;
  #timer: Timer;
  #transport: Socket | undefined;
  #bytesRead = 0;
  #inputSent = 0;
  /** The number of input bytes that the server has read. A pong confirms all input that was sent before its ping. */
  #inputConfirmed = 0;
  /**
   * How long the server has been silent. The time is counted in ping intervals rather than read from the clock, so that
   * a pause of this process is not mistaken for server silence.
   */
  #silentMs = 0;

  constructor(socket: WebSocket, clock: Clock, onDead: (error: Error) => void) {
    this.#socket = socket;
    this.#clock = clock;
    this.#onDead = onDead;
    this.#timer = clock.setTimer(PING_MS, () => this.#beat());
    socket.on('upgrade', (response) => {
      this.#transport = response.socket;
    });
    socket.on('pong', (data) => {
      this.#inputConfirmed = Number(data.toString()) || this.#inputConfirmed;
    });
  }

  /** Call when input is written to the socket. */
  sent(bytes: number): void {
    this.#inputSent += bytes;
    // While the server has a backlog of input, it cannot answer pings, so each write counts as a sign of life instead.
    // If the server were dead, the buffers would fill up, and backpressure would stop the writes.
    if (this.#isBehindInput()) this.#silentMs = 0;
  }

  stop(): void {
    this.#timer.cancel();
  }

  #isBehindInput(): boolean {
    return this.#inputSent - this.#inputConfirmed > BUFFERED_INPUT_BYTES;
  }

  #beat(): void {
    // Count bytes, not messages: on a slow link a single message can take longer than the timeout.
    const bytesRead = this.#transport?.bytesRead ?? 0;
    this.#silentMs = bytesRead > this.#bytesRead || this.#socket.isPaused ? 0 : this.#silentMs + PING_MS;
    const isReceiving = bytesRead - this.#bytesRead > PONG_BYTES;
    this.#bytesRead = bytesRead;
    if (this.#silentMs >= (this.#isBehindInput() ? SILENCE_BEHIND_INPUT_MS : SILENCE_MS)) {
      this.#onDead(timedOut(`the connection was lost: no response from the server for ${this.#silentMs / 1000} s`));
      return;
    }
    // Do not ping while output is arriving. The server may already have closed its socket, and a ping would then cause
    // a TCP reset that discards the output still in flight.
    if (!isReceiving && this.#socket.readyState === this.#socket.OPEN) this.#socket.ping(String(this.#inputSent));
    this.#timer = this.#clock.setTimer(PING_MS, () => this.#beat());
  }
}
