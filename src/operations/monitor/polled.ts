import type { Clock } from '../../base/clock.ts';

/** A value that no view has asked for in this time is forgotten. */
const IDLE_MS = 12_000;
const MIN_INTERVAL_MS = 1000;

interface Entry<T> {
  result?: { readonly value: T } | { readonly error: Error };
  version: string;
  loadedMs: number;
  askedMs: number;
  isLoading: boolean;
}

interface Poll<T> {
  readonly everyMs: number;
  /** When `version` changes, the value is reloaded without waiting for the polling interval. */
  readonly version?: string;
  load(): Promise<T>;
}

/** Values that are loaded only while a view keeps asking for them. All views share each load. */
export class Polled<T> {
  readonly #clock: Clock;
  readonly #onChange: (key: string) => void;
  readonly #entries = new Map<string, Entry<T>>();

  constructor(clock: Clock, onChange: (key: string) => void = () => {}) {
    this.#clock = clock;
    this.#onChange = onChange;
  }

  /**
   * Returns the latest value, or undefined until a value has been loaded. Starts a load if one is due.
   * @throws the error of the latest load
   */
  demand(key: string, { everyMs, version = '', load }: Poll<T>): T | undefined {
    const now = this.#clock.monotonic();
    const entry = this.#entries.get(key) ?? { version, loadedMs: -Infinity, askedMs: now, isLoading: false };
    this.#entries.set(key, entry);
    entry.askedMs = now;
    if (!entry.isLoading && now - entry.loadedMs >= (version === entry.version ? everyMs : MIN_INTERVAL_MS)) {
      entry.isLoading = true;
      entry.version = version;
      const settle = (result: NonNullable<Entry<T>['result']>): void => {
        Object.assign(entry, { result, isLoading: false, loadedMs: this.#clock.monotonic() });
        this.#onChange(key);
      };
      load().then(
        (value) => settle({ value }),
        (error: Error) => settle({ error }),
      );
    }
    if (entry.result !== undefined && 'error' in entry.result) throw entry.result.error;
    return entry.result?.value;
  }

  /** The latest value. Unlike `demand`, this does not keep the value from being forgotten. */
  peek(key: string): T | undefined {
    const { result } = this.#entries.get(key) ?? {};
    return result !== undefined && 'value' in result ? result.value : undefined;
  }

  sweep(): void {
    for (const [key, { askedMs }] of this.#entries) {
      if (this.#clock.monotonic() - askedMs < IDLE_MS) continue;
      this.#entries.delete(key);
      this.#onChange(key);
    }
  }
}
