import type { Clock, Timer } from '../base/clock.ts';
import { humanDuration } from '../base/time.ts';
import type { Progress } from '../operations/base/context.ts';
import { printable } from './output.ts';
import { TransferMeter } from './transfer-meter.ts';

const TERMINAL_MS = 200;
const LOG_MS = 10_000;

/**
 * Shows progress. On a terminal, each step has one line that is redrawn while it runs. In a log, a plain line is
 * printed when a step starts, and an indented line with its progress every ten seconds.
 *
 * With `minorSteps`, the display is brief: those steps leave a line only if they take ten seconds or fail, and a log
 * omits the final progress of every quicker step.
 */
export class ProgressDisplay {
  readonly #write: (text: string) => void;
  readonly #clock: Clock;
  /** The terminal's width, or null if the output is not a terminal. */
  readonly #columns: number | null;
  readonly #minorSteps: ReadonlySet<string> | undefined;
  #step: { readonly description: string; readonly began: number; readonly isMinor: boolean } | undefined;
  #latest: Progress | undefined;
  /** True once the current step's description has been printed. */
  #isNamed = false;
  /** A step may have several transfers, with waits between them. */
  #meter = new TransferMeter(0);
  #timer: Timer | undefined;

  constructor(write: (text: string) => void, clock: Clock, columns: number | null, minorSteps?: ReadonlySet<string>) {
    this.#write = write;
    this.#clock = clock;
    this.#columns = columns;
    this.#minorSteps = minorSteps;
  }

  readonly show = (progress: Progress): void => {
    if (progress.kind === 'step') {
      this.end();
      const isMinor = this.#minorSteps?.has(progress.step) === true;
      this.#step = { description: progress.description, began: this.#clock.monotonic(), isMinor };
      this.#isNamed = false;
      this.#draw(isMinor);
    } else if (progress.kind === 'warning') this.#line(`! ${progress.message}`);
    else if (progress.kind === 'note') this.#line(`  ${progress.message}`);
    else if (progress.kind === 'waiting' && this.#step === undefined) this.#line(progress.reason);
    else this.#latest = progress;
    const now = this.#clock.monotonic();
    if (progress.kind === 'step' || progress.kind === 'waiting') this.#meter = new TransferMeter(now);
    if (progress.kind !== 'bytes') return;
    if (!this.#meter.continues(progress)) this.#meter = new TransferMeter(this.#meter.movedAt);
    this.#meter.record(progress, now);
  };

  /** Ends the current step. */
  end(): void {
    this.#timer?.cancel();
    if (this.#latest?.kind === 'waiting') this.#latest = undefined;
    if (this.#step !== undefined) this.#close(this.#step.isMinor);
    this.#step = this.#latest = undefined;
  }

  /** Ends the current step after an error, and names it even if it is minor. */
  fail(): void {
    if (this.#step?.isMinor) {
      this.#step = { ...this.#step, isMinor: false };
      if (this.#columns === null && !this.#isNamed) this.#line(this.#status());
    }
    this.end();
  }

  #close(isMinor: boolean): void {
    if (this.#columns === null) {
      if (this.#latest !== undefined && !this.#isBrief()) this.#line(this.#status());
    } else if (isMinor && this.#isBrief()) this.#write('\r\u001b[K');
    else this.#line(this.#status());
  }

  /** Whether the details of the current step are left out so far. */
  #isBrief(): boolean {
    return this.#minorSteps !== undefined && this.#clock.monotonic() - this.#step!.began < LOG_MS;
  }

  #line(text: string): void {
    this.#write(`${this.#columns === null ? '' : '\r\u001b[K'}${printable(text)}\n`);
  }

  /** How far the current step is. Empty if nothing is known. */
  #detail(): string {
    const latest = this.#latest;
    if (latest?.kind === 'waiting') return latest.reason;
    return latest?.kind === 'bytes' ? this.#meter.text(this.#clock.monotonic()) : '';
  }

  #status(): string {
    const { description, began } = this.#step!;
    const ms = this.#clock.monotonic() - began;
    const [detail, elapsed] = [this.#detail(), ms < 1000 ? '' : ` (${humanDuration(ms)})`];
    if (this.#columns === null && this.#isNamed) return `  ${detail || 'still running'}${elapsed}`;
    this.#isNamed = true;
    return `${description}${detail && `: ${detail}`}${elapsed}`;
  }

  #draw(hasUnloggedWrites = false): void {
    if (this.#columns === null) {
      if (!hasUnloggedWrites) this.#line(this.#status());
    } else
      this.#write(
        `\r\u001b[K${printable(this.#status())
          .replaceAll('\n', ' ')
          .slice(0, this.#columns - 1)}`,
      );
    this.#timer = this.#clock.setTimer(this.#columns === null ? LOG_MS : TERMINAL_MS, () => this.#draw());
  }
}
