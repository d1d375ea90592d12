import type { ObservedFormat } from '../../../operations/base/data-policy.ts';

/** Numbers data formats from 1 (oldest), and tracks the newest format that each image can read. */
export class Formats {
  readonly #names: string[];
  readonly #ofImages = new Map<string, number>();
  /** The format number of the existing data. An image whose formats are unknown is assumed to support this format. */
  readonly found: number;

  constructor(onDisk: readonly string[], seen: readonly ObservedFormat[]) {
    const names = new Set([...onDisk, ...seen.flatMap(({ formats }) => formats)]);
    this.#names = names.size === 0 ? ['1'] : [...names].sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
    this.found = this.#newest(onDisk.length > 0 ? onDisk : this.#names);
    for (const { image, formats } of seen) this.#ofImages.set(image, this.#newest(formats));
  }

  #newest(names: readonly string[]): number {
    return Math.max(1, ...names.map((name) => this.#names.indexOf(name) + 1));
  }

  nameOf = (format: number): string => this.#names[format - 1] ?? '';
  readBy = (image: string): number => this.#ofImages.get(image) ?? this.found;

  /**
   * Registers an image and the name of the data format that it reads. An unknown format becomes the newest one. If no
   * format is named, a new image inherits the format of the previous image (`before`).
   */
  introduce(image: string, name: string | undefined, before: string): void {
    this.#ofImages.set(before, this.readBy(before));
    if (name !== undefined && !this.#names.includes(name)) this.#names.push(name);
    const fallback = this.#ofImages.get(image) ?? this.readBy(before);
    this.#ofImages.set(image, name === undefined ? fallback : this.#newest([name]));
  }
}
