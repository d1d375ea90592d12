import { createReadStream, createWriteStream, type Dirent } from 'node:fs';
import { mkdir, readdir, rename, rm, rmdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { syncDirectory, writeDurably } from '../../../cluster/durable-file.ts';
import { type BackupStore, DESCRIPTION, type Draft, descriptionFirst } from './store.ts';

async function entriesOf(path: string): Promise<readonly Dirent[]> {
  return readdir(path, { withFileTypes: true }).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return [];
    throw error;
  });
}

/** A directory a backup, readable by its owner alone. */
export class DirectoryStore implements BackupStore {
  readonly #path: string;

  constructor(path: string) {
    this.#path = path;
  }

  address(name: string): string {
    return join(this.#path, name);
  }

  async list(beginning: string): Promise<ReadonlyMap<string, readonly string[]>> {
    const directories = (await entriesOf(this.#path)).filter((entry) => entry.isDirectory());
    const names = directories.map(({ name }) => name).filter((name) => name.startsWith(beginning));
    const filesOf = async (name: string): Promise<[string, string[]]> => [
      name,
      (await entriesOf(this.address(name))).map((entry) => entry.name),
    ];
    return new Map(await Promise.all(names.map(filesOf)));
  }

  read(name: string, file: string): AsyncIterable<Buffer> {
    return createReadStream(join(this.address(name), file));
  }

  async begin(name: string): Promise<Draft> {
    const path = this.address(name);
    const part = `${path}.part`;
    await mkdir(part, { recursive: true, mode: 0o700 });
    return {
      write: (file, content) =>
        pipeline(Readable.from(content), createWriteStream(join(part, file), { mode: 0o600, flush: true })),
      async finish(description) {
        await writeFile(join(part, DESCRIPTION), description, { mode: 0o600, flush: true });
        syncDirectory(part);
        await rename(part, path);
        // Older backups are deleted on the strength of this one.
        syncDirectory(dirname(path));
      },
      discard: () => rm(part, { recursive: true, force: true }),
    };
  }

  async replace(name: string, file: string, text: string): Promise<void> {
    writeDurably(join(this.address(name), file), text);
  }

  async remove(name: string, files: readonly string[]): Promise<void> {
    const path = this.address(name);
    for (const file of descriptionFirst(files)) await rm(join(path, file));
    await rmdir(path);
  }
}
