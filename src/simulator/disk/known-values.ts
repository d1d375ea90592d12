import type { BackendEntry, Entry } from '../../store/store.ts';
import type { Frame } from './log-format.ts';

interface KnownFrame {
  readonly bytes: Buffer;
  readonly frame: Frame;
}

/**
 * Caches decoded store entries and log frames across simulated restarts. A cached value is reused only if its bytes on
 * disk are unchanged. Without the cache, decoding would take most of the time of each restart.
 */
export class KnownValues {
  readonly #entries = new Map<string, Entry>();
  readonly #frames = new Map<number, KnownFrame>();

  seen(entry: Entry): void {
    this.#entries.set(entry.key, entry);
  }

  /** Returns the entry with its decoded value if its bytes match the cached ones. */
  recall(stored: BackendEntry): BackendEntry {
    const known = this.#entries.get(stored.key);
    return known?.revision === stored.revision && known.bytes.equals(stored.bytes)
      ? { ...stored, value: known.value }
      : stored;
  }

  written(offset: number, bytes: Buffer, frame: Frame): void {
    this.#frames.set(offset, { bytes, frame });
  }

  /**
   * Returns the frame cached for this offset, provided that the disk content (`image`) still has the same bytes there.
   */
  frameAt(image: Buffer, offset: number): Frame | null {
    const known = this.#frames.get(offset);
    if (known === undefined) return null;
    const { bytes, frame } = known;
    const end = offset + bytes.length;
    return end <= image.length && bytes.compare(image, offset, end) === 0 ? frame : null;
  }
}
