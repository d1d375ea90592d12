import { createReadStream, createWriteStream, type Dirent } from 'node:fs';
import { mkdir, open, readdir, rename, rm, rmdir, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { digestOf } from '../../workload/transfer/digest.ts';
import { type Serve, servedRemote, servedUpload } from '../direct/served.ts';
import { claimDraft, DRAFT_SUFFIX, releaseDraft, removeAbandonedDrafts } from './drafts.ts';
import { type BackupStore, DESCRIPTION, type Draft, descriptionFirst, type Remote } from './store.ts';

const PRIVATE = { mode: 0o600, flush: true };
const LARGE_BUFFER = { highWaterMark: 512 * 1024 };

async function entriesOf(path: string): Promise<readonly Dirent[]> {
  return readdir(path, { withFileTypes: true }).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return [];
    throw error;
  });
}

async function syncDirectory(path: string): Promise<void> {
  const directory = await open(path, 'r');
  try {
    await directory.sync();
  } catch (error) {
    // Some file systems cannot sync a directory.
    if (!['EINVAL', 'ENOTSUP', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  } finally {
    await directory.close();
  }
}

/** A store on the local file system. Each backup is a directory that only its owner can read. */
export class DirectoryStore implements BackupStore {
  readonly #path: string;
  readonly #serve: Serve | undefined;
  readonly remote: Remote | undefined;

  /** `address` is the IP address of this process's pod, if it runs in one. Other pods can then reach the store. */
  constructor(path: string, address = process.env.PERDURE_POD_IP) {
    this.#path = path;
    if (!address) return;
    this.#serve = async (paths, writes) => {
      const { serveFiles } = await import('../direct/agent/server.ts');
      return {
        ...(await serveFiles(
          paths.map((each) => join(path, each)),
          writes,
        )),
        address,
      };
    };
    this.remote = servedRemote(this.#serve);
  }

  address(name: string): string {
    return join(this.#path, name);
  }

  async list(prefix: string): Promise<ReadonlyMap<string, readonly string[]>> {
    const directories = (await entriesOf(this.#path)).filter((entry) => entry.isDirectory());
    const names = directories.map(({ name }) => name).filter((name) => name.startsWith(prefix));
    const filesOf = async (name: string): Promise<[string, string[]]> => [
      name,
      (await entriesOf(this.address(name))).map((entry) => entry.name),
    ];
    return new Map(await Promise.all(names.map(filesOf)));
  }

  read(name: string, file: string): AsyncIterable<Buffer> {
    return createReadStream(join(this.address(name), file), LARGE_BUFFER);
  }

  async sizeOf(name: string, file: string): Promise<number> {
    return (await stat(join(this.address(name), file))).size;
  }

  async begin(name: string): Promise<Draft> {
    const path = this.address(name);
    const part = `${path}${DRAFT_SUFFIX}`;
    await mkdir(this.#path, { recursive: true, mode: 0o700 });
    await removeAbandonedDrafts(this.#path);
    // This mkdir is not recursive, so it fails if another backup is being written under the same name.
    await mkdir(part, { mode: 0o700 });
    await claimDraft(part);
    return {
      write: (file, content) =>
        pipeline(Readable.from(content), createWriteStream(join(part, file), { ...PRIVATE, ...LARGE_BUFFER })).catch(
          (error: NodeJS.ErrnoException) => {
            // Add the file's path, because Node.js leaves it out of write and sync errors.
            throw /^f?(write|sync)/.test(error.syscall ?? '')
              ? new Error(`cannot write ${join(path, file)}: ${error.message}`)
              : error;
          },
        ),
      read: (file) => createReadStream(join(part, file), LARGE_BUFFER),
      ...(this.#serve && {
        upload: (file) => servedUpload(this.#serve!, `${name}${DRAFT_SUFFIX}/${file}`),
        digest: (file) => digestOf(createReadStream(join(part, file), LARGE_BUFFER)),
      }),
      finish: async (description) => {
        await writeFile(join(part, DESCRIPTION), description, PRIVATE);
        await syncDirectory(part);
        await rename(part, path);
        await releaseDraft(path);
        // Make this backup durable before retention deletes older ones.
        await syncDirectory(this.#path);
      },
      discard: () => rm(part, { recursive: true, force: true }),
    };
  }

  async replace(name: string, file: string, text: string): Promise<void> {
    const path = join(this.address(name), file);
    await writeFile(`${path}.tmp`, text, PRIVATE);
    await rename(`${path}.tmp`, path);
    await syncDirectory(this.address(name));
  }

  async remove(name: string, files: readonly string[]): Promise<void> {
    const path = this.address(name);
    for (const file of descriptionFirst(files)) await rm(join(path, file), { force: true });
    await rmdir(path);
  }
}
