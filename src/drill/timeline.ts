import type { Clock, Timer } from '../base/clock.ts';
import { type MemberState, memberState } from '../operations/base/facts/member-state.ts';
import type { Pod } from '../operations/base/observed.ts';
import type { Span } from './check-timing.ts';
import type { Database } from './database.ts';

export interface StateSpan extends Span {
  readonly state: MemberState;
  readonly node: string;
}

const TICK_MS = 100;
/** Normal timer delay on an idle host. A longer delay is recorded as a stall. */
const JITTER_MS = 10;

/** Records each member's state over time. Also records stalls: periods in which the drill's process got no CPU. */
export class Timeline {
  /** The powered-off nodes. They are tracked here because the API still shows their pods as Ready for a while. */
  readonly poweredOff = new Set<string>();
  readonly #spans = new Map<string, StateSpan[]>();
  readonly #stalls: Span[] = [];
  #timer: Timer;

  constructor(database: Database, clock: Clock, now: () => number) {
    let lastMs = now();
    const tick = (): void => {
      const atMs = now();
      if (atMs - lastMs > TICK_MS + JITTER_MS) this.#stalls.push({ fromMs: lastMs + TICK_MS, toMs: atMs });
      for (const pod of database.members) this.#record(pod, lastMs, atMs);
      lastMs = atMs;
      this.#timer = clock.setTimer(TICK_MS, tick);
    };
    this.#timer = clock.setTimer(TICK_MS, tick);
  }

  #record(pod: Pod, fromMs: number, toMs: number): void {
    const [name, node, state] = [
      pod.metadata.name ?? '',
      pod.spec.nodeName ?? '',
      memberState(pod, this.poweredOff.has(pod.spec.nodeName ?? '')),
    ];
    const spans = this.#spans.get(name) ?? [];
    this.#spans.set(name, spans);
    const last = spans.at(-1);
    if (last?.state === state && last.node === node && last.toMs === fromMs)
      spans[spans.length - 1] = { ...last, toMs };
    else spans.push({ fromMs, toMs, state, node });
  }

  stop(): void {
    this.#timer.cancel();
  }

  get members(): readonly { readonly name: string; readonly states: readonly StateSpan[] }[] {
    return [...this.#spans].map(([name, states]) => ({ name, states }));
  }

  /** How long the drill process, including its writers, was stalled during the span. */
  stalledMs({ fromMs, toMs }: Span): number {
    return this.#stalls.reduce(
      (sum, stall) => sum + Math.max(0, Math.min(toMs, stall.toMs) - Math.max(fromMs, stall.fromMs)),
      0,
    );
  }
}
