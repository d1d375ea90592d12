// A follower keeps one stream open to the leader and durably appends the entries in order.
import { request } from 'node:http';
import { createInterface } from 'node:readline';

const RETRY_MS = 500;
/** A few heartbeats. Connections to a deleted pod time out instead of being refused. */
const SILENCE_MS = 5000;

export class Follower {
  constructor(self, log, version, host, port) {
    Object.assign(this, {
      self,
      log,
      version,
      host,
      port,
      paused: false,
      leaderIndex: null,
      leaderVersion: null,
      lastHeardMs: 0,
      stopped: false,
    });
  }

  start() {
    this.#connect();
  }

  /** Entries behind the leader, or null before the first contact. */
  get lag() {
    return this.leaderIndex === null ? null : Math.max(0, this.leaderIndex - this.log.lastIndex);
  }

  #connect() {
    if (this.stopped) return;
    const query = new URLSearchParams({
      from: `${this.log.lastIndex}`,
      ordinal: `${this.self.ordinal}`,
      version: this.version,
    });
    this.stream = request({
      host: this.host,
      port: this.port,
      path: `/replicate?${query}`,
      timeout: SILENCE_MS,
    })
      .on('timeout', () => this.stream.destroy())
      .on('response', (response) => this.#read(response).catch(() => response.destroy()))
      .on('error', () => {})
      .on('close', () => setTimeout(() => this.#connect(), RETRY_MS))
      .end();
  }

  async #read(response) {
    if (response.statusCode !== 200) {
      response.resume();
      return;
    }
    for await (const line of createInterface({ input: response })) {
      if (this.stopped) return;
      const message = JSON.parse(line);
      this.lastHeardMs = performance.now();
      this.leaderIndex = message.leaderIndex;
      this.leaderVersion = message.version ?? this.leaderVersion;
      if (message.format !== undefined) await this.log.upgrade(message.format);
      if (!this.paused && message.index === this.log.lastIndex + 1) await this.log.append(message.data);
    }
  }

  /** While paused it appends nothing, and falls behind. It catches up on a new stream. */
  pause(paused) {
    if (this.paused && !paused) this.stream.destroy();
    this.paused = paused;
  }

  stop() {
    this.stopped = true;
    this.stream?.destroy();
  }
}
