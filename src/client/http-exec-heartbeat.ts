import type { Socket } from 'node:net';
import type { WebSocket } from 'ws';
import type { Clock, Timer } from '../base/clock.ts';
import { timedOut } from './http-deadline.ts';

/** As kubectl. Pings also keep load balancers from closing the connection of a silent command. */
const PING_MS = 5000;
/** More than a pong, with its framing. */
const PONG_BYTES = 256;
const SILENCE_MS = 45_000;
/** A server reads no pings while its command reads no input, so silence then says little. */
const SILENCE_BEHIND_INPUT_MS = 600_000;
/** Less input than this fits into the pipe of any command. */
const BUFFERED_INPUT_BYTES = 16 * 1024;

/** Pings the server of an exec, and reports when it has stopped answering, also during the handshake. */
export class Heartbeat {
  readonly #socket: WebSocket;
  readonly #clock: Clock;
  readonly #onDead: (error: Error) => void;
  #timer: Timer;
  #transport: Socket | undefined;
  #bytesRead = 0;
  #inputSent = 0;
  /** The input that preceded the last ping that was answered. */
  #inputConfirmed = 0;
  /** Counted in beats, so that a pause of this process is not blamed on the server. */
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

  /** Call when input is handed to the socket. */
  sent(bytes: number): void {
    this.#inputSent += bytes;
    // Beyond what buffers hold, new input is only sent because the server has taken earlier input.
    if (this.#isBehindInput()) this.#silentMs = 0;
  }

  stop(): void {
    this.#timer.cancel();
  }

  #isBehindInput(): boolean {
    return this.#inputSent - this.#inputConfirmed > BUFFERED_INPUT_BYTES;
  }

  #beat(): void {
    // Bytes, not messages: on a slow link one message can take longer than the limit.
    const bytesRead = this.#transport?.bytesRead ?? 0;
    this.#silentMs = bytesRead > this.#bytesRead || this.#socket.isPaused ? 0 : this.#silentMs + PING_MS;
    const isReceiving = bytesRead - this.#bytesRead > PONG_BYTES;
    this.#bytesRead = bytesRead;
    if (this.#silentMs >= (this.#isBehindInput() ? SILENCE_BEHIND_INPUT_MS : SILENCE_MS)) {
      this.#onDead(timedOut(`the connection was lost: no response from the server for ${this.#silentMs / 1000} s`));
      return;
    }
    // A ping to a server that has closed its socket causes a reset, which discards the output still on its way.
    if (!isReceiving && this.#socket.readyState === this.#socket.OPEN) this.#socket.ping(String(this.#inputSent));
    this.#timer = this.#clock.setTimer(PING_MS, () => this.#beat());
  }
}
