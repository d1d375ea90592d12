// Acts as leader or follower according to its view, and performs a switchover on request.
import { setTimeout as pause } from 'node:timers/promises';
import { Follower } from './follower.mjs';
import { peer } from './identity.mjs';
import { Leader } from './leader.mjs';
import { View } from './view.mjs';

const COMPARE_MS = 1000;
const CATCH_UP_MS = 3000;

export class Member {
  leader = null;
  follower = null;
  handingOver = false;

  constructor(self, log, { version, maxFormat, port }) {
    Object.assign(this, { self, log, version, maxFormat, port });
    this.view = new View(log.directory, () => this.takeRole());
  }

  get leaderName() {
    return peer(this.self, this.view.now.leader);
  }

  takeRole() {
    const { self, log, version } = this;
    const leads = this.view.now.leader === self.ordinal;
    this.stop();
    this.leader = leads ? new Leader(self, log, version, this.maxFormat) : null;
    this.follower = leads ? null : new Follower(self, log, version, this.leaderName, this.port);
    (this.leader ?? this.follower).start();
  }

  /** Compares views with the presumed leader and with ordinal 0, which always exists, so that returning members catch up. */
  keepComparingViews() {
    setInterval(() => {
      for (const ordinal of new Set([0, this.view.now.leader])) this.#compareViews(ordinal);
    }, COMPARE_MS).unref();
  }

  async #compareViews(ordinal) {
    if (ordinal === this.self.ordinal) return;
    const told = { method: 'POST', body: JSON.stringify(this.view.now) };
    this.view.hear(await this.#call(ordinal, 'view', told).catch(() => ({})));
  }

  async #call(ordinal, path, options) {
    const signal = AbortSignal.timeout(COMPARE_MS);
    return (await fetch(`http://${peer(this.self, ordinal)}:${this.port}/${path}`, { ...options, signal })).json();
  }

  /** Pauses writes until the target has caught up, then makes it the leader. Otherwise throws and stays the leader. */
  async handOver(name) {
    if (this.leader === null || this.handingOver)
      throw new Error(`${this.self.name} is not the leader, or is already switching over`);
    const followers = [...this.leader.followers.keys()];
    const to = followers.find((ordinal) => name === `${this.self.set}-${ordinal}`);
    if (to === undefined) throw new Error(`${name} does not follow ${this.self.name}`);
    this.handingOver = true;
    try {
      const end = performance.now() + CATCH_UP_MS;
      while ((await this.#call(to, 'status')).syncedIndex !== this.log.lastIndex) {
        if (performance.now() > end) throw new Error(`${name} has not caught up`);
        await pause(20);
      }
      this.view.hear({ term: this.view.now.term + 1, leader: to });
      await Promise.all(followers.map((ordinal) => this.#compareViews(ordinal)));
    } finally {
      this.handingOver = false;
    }
  }

  stop() {
    (this.leader ?? this.follower)?.stop();
  }
}
