import { type BackupStore, DESCRIPTION, type Draft } from '../../operations/backup/stores/store.ts';

/**
 * An in-memory backup store. As in an object store, the files of an unfinished backup (a `Draft`) are visible as soon
 * as they are written.
 */
export class MemoryBackupStore implements BackupStore {
  /** Compression is turned off. It would run on other threads, and virtual time does not wait for those threads. */
  readonly prefersPlain = true;
  /** Keyed by `NAME/FILE`. Tests may corrupt entries. */
  readonly files = new Map<string, Buffer>();

  address(name: string): string {
    return `memory://${name}`;
  }

  async list(prefix: string): Promise<ReadonlyMap<string, readonly string[]>> {
    const found = new Map<string, string[]>();
    for (const [name = '', file = ''] of [...this.files.keys()].map((key) => key.split('/')))
      if (name.startsWith(prefix)) found.set(name, [...(found.get(name) ?? []), file]);
    return found;
  }

  #get(name: string, file: string): Buffer {
    const bytes = this.files.get(`${name}/${file}`);
    if (bytes === undefined) throw new Error(`${this.address(name)}/${file} does not exist`);
    return bytes;
  }

  async *read(name: string, file: string): AsyncIterable<Buffer> {
    yield this.#get(name, file);
  }

  async sizeOf(name: string, file: string): Promise<number> {
    return this.#get(name, file).length;
  }

  async begin(name: string): Promise<Draft> {
    return {
      write: async (file, content) => {
        const chunks: Buffer[] = [];
        for await (const chunk of content) chunks.push(chunk);
        this.files.set(`${name}/${file}`, Buffer.concat(chunks));
      },
      read: (file) => this.read(name, file),
      finish: (description) => this.replace(name, DESCRIPTION, description),
      discard: async () => this.remove(name, (await this.list(name)).get(name) ?? []),
    };
  }

  async replace(name: string, file: string, text: string): Promise<void> {
    this.files.set(`${name}/${file}`, Buffer.from(text));
  }

  async remove(name: string, files: readonly string[]): Promise<void> {
    for (const file of files) this.files.delete(`${name}/${file}`);
  }
}
