// Carries out retention's deletions in a store that may refuse some. What is refused now is planned again by the next run.
import { type BackupStore, isAddedLater, isRefusal, type Listing, ObjectLocked } from '../stores/store.ts';

/** Locks expire in the order of writing, so after this many locked pieces in a row, the rest of a log is locked too. */
const LOCKED_IN_A_ROW = 5;

export class Removals {
  readonly removed = new Set<string>();
  /** What the store did not allow to be deleted, and what had to stay with it. */
  readonly kept = new Set<string>();
  /** The first error that says that a permission is missing. Unlike a lock, that does not end by itself. */
  denied: string | undefined;
  readonly #store: BackupStore;
  readonly #listing: Listing;
  readonly #mayDelete: () => Promise<boolean>;

  constructor(store: BackupStore, listing: Listing, mayDelete: () => Promise<boolean>) {
    this.#store = store;
    this.#listing = listing;
    this.#mayDelete = mayDelete;
  }

  /** Deletes an entry, unless it `follows` one that was kept. */
  async entry(name: string, follows?: string): Promise<void> {
    if (follows !== undefined && this.kept.has(follows)) this.kept.add(name);
    if (this.removed.has(name) || this.kept.has(name) || !(await this.#mayDelete())) return;
    try {
      await this.#store.remove(name, this.#listing.get(name)!);
      this.removed.add(name);
    } catch (error) {
      if (!isRefusal(error)) throw error;
      if (!(error instanceof ObjectLocked)) this.denied ??= error.message;
      // A backup is gone once its description is, even if a younger file is still locked.
      const left = this.#listing.get(name)!.some(isAddedLater) ? (await this.#store.list(name)).get(name) : undefined;
      (left?.every(isAddedLater) ? this.removed : this.kept).add(name);
    }
  }

  /** The pieces of each log must be in order, the oldest first. */
  async logPieces(names: readonly string[]): Promise<void> {
    const lockedInARow = new Map<string, number>();
    for (const name of names) {
      const log = name.slice(0, name.lastIndexOf('.'));
      const count = lockedInARow.get(log) ?? 0;
      if (count >= LOCKED_IN_A_ROW && !this.removed.has(name)) this.kept.add(name);
      await this.entry(name);
      lockedInARow.set(log, this.kept.has(name) ? count + 1 : 0);
    }
  }
}
