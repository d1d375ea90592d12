import { Readable } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Environment } from '../../../client/http-proxy-url.ts';
import type { MoverAccess } from '../../movers/mover.ts';
import { NAME } from '../description.ts';
import { checkSettings, moverAccessTo } from './restic-access.ts';
import { ResticFailed, restic } from './restic-command.ts';
import { resticErrors, resticPattern } from './restic-output.ts';
import { type BackupStore, DESCRIPTION, type Draft, type Repository } from './store.ts';

const TAG = 'perdure';
const MANIFESTS = 'manifests.yaml';
/** Each run of restic spends half a second deriving its key, so a listing is reused for this long. */
const FRESH_MS = 5000;
const LOCK_WAIT_MS = 10 * 60_000;
const LOCK_RETRY_MS = 5000;
const READERS = ['snapshots', 'stats', 'dump', 'restore'];

/** A snapshot that is one file of a backup. */
interface Entry {
  readonly id: string;
  readonly name: string;
  readonly file: string;
  readonly host: string | undefined;
  /**
   * A snapshot cannot be edited, so Perdure updates a file by writing a new snapshot with a higher revision. Readers
   * use the highest revision. This needs neither a reliable clock nor permission to delete the old snapshot.
   */
  readonly revision: number;
  readonly bytes: number | undefined;
}

interface Listed {
  readonly id: string;
  readonly hostname?: string;
  readonly tags?: readonly string[];
  readonly summary?: { readonly total_bytes_processed?: number };
}

function entryOf({ id, hostname: host, tags = [], summary }: Listed): Entry {
  const value = (key: string): string => tags.find((tag) => tag.startsWith(`${key}=`))?.slice(key.length + 1) ?? '';
  const [name, file, revision] = [value('backup'), value('file'), Number(value('revision'))];
  return { id, name, file, host, revision, bytes: summary?.total_bytes_processed };
}

const newestIn = (entries: readonly Entry[], name: string, file: string): Entry | undefined =>
  entries.filter((each) => each.name === name && each.file === file).sort((a, b) => b.revision - a.revision)[0];

/** The description of the workload's next backup. Callers read all in order, so two runs of restic can overlap. */
function descriptionAfter(entries: readonly Entry[], name: string): Entry | undefined {
  const workload = NAME.exec(name)?.[1];
  const next = workload && entries.find((each) => each.name > name && NAME.exec(each.name)?.[1] === workload);
  return next ? newestIn(entries, next.name, DESCRIPTION) : undefined;
}

/** Keeps each file of a backup as a snapshot with the tags `perdure`, `backup=NAME` and `file=FILE`. */
export class ResticStore implements BackupStore, Repository {
  readonly repository: Repository = this;
  readonly #address: string;
  readonly #env: Environment;
  readonly #descriptions = new Map<string, Promise<Buffer>>();
  #entries: readonly Entry[] = [];
  #listedAt = Number.NEGATIVE_INFINITY;
  #exists = false;
  #canLock = true;
  /**
   * Why a listing of snapshots was incomplete. The field is never cleared, because a caller may still be using that
   * listing.
   */
  #unlisted: string | undefined;

  constructor(address: string, env: Environment) {
    checkSettings(address, env);
    this.#address = address;
    this.#env = env;
  }

  #stream(args: readonly string[], input?: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    // Turn off restic's local cache for reads, because the cache would hide damaged snapshots, indexes and trees in the
    // repository.
    const uncached = READERS.includes(args[0]!) ? ['--no-cache'] : [];
    return restic(this.#address, this.#env, [...args, ...uncached], input, (stderr) => {
      // Detect an incomplete listing from stderr: restic skips a snapshot that it cannot load, and still exits with 0.
      if (args[0] === 'snapshots' && /ignoring|could not load/i.test(stderr))
        this.#unlisted = `restic could not list every snapshot. Run restic check. ${resticErrors(stderr)}`;
    });
  }

  /**
   * Runs `work`, and retries it while another process holds a conflicting lock. Before each retry it runs
   * `restic unlock`, which is safe because it removes only locks whose process is gone.
   */
  async #whenUnlocked<T>(work: () => Promise<T>, mayRetry = (): boolean => true): Promise<T> {
    for (let waited = 0; ; waited += LOCK_RETRY_MS) {
      try {
        return await work();
      } catch (error) {
        if (!(error instanceof ResticFailed && error.isLocked) || waited >= LOCK_WAIT_MS || !mayRetry()) throw error;
        if (waited > 0) await sleep(LOCK_RETRY_MS);
        await text(this.#stream(['unlock'])).catch(() => Promise.reject(error));
      }
    }
  }

  #run(...args: readonly string[]): Promise<string> {
    return this.#whenUnlocked(() => text(this.#stream(args)));
  }

  /**
   * Reads under a shared lock, which keeps `prune` from moving the data. A repository that cannot be locked is read
   * without a lock.
   */
  async *#readLocked(...args: readonly string[]): AsyncGenerator<Buffer> {
    const start = async () => {
      const output = this.#stream([...args, ...(this.#canLock ? [] : ['--no-lock'])]);
      return { output, first: await output.next() };
    };
    const { output, first } = await this.#whenUnlocked(start).catch((error: unknown) => {
      if (!(error instanceof ResticFailed && (error.isLocked || error.cannotLock))) throw error;
      this.#canLock = false;
      return start();
    });
    try {
      if (!first.done) yield first.value;
      yield* output;
    } finally {
      await output.return(undefined);
    }
  }

  /** Taking a lock costs more than the read, so it is taken only after a failure, which a `prune` may have caused. */
  #readSmall(id: string, file: string): Promise<Buffer> {
    const args = ['dump', id, `/${file}`];
    return buffer(this.#stream([...args, '--no-lock'])).catch(() => buffer(this.#readLocked(...args)));
  }

  #description(id: string): Promise<Buffer> {
    const reading = this.#descriptions.get(id) ?? buffer(this.#stream(['dump', '--no-lock', id, `/${DESCRIPTION}`]));
    this.#descriptions.set(id, reading);
    reading.catch(() => this.#descriptions.delete(id));
    return reading;
  }

  async #load(maxAgeMs = FRESH_MS): Promise<readonly Entry[]> {
    if (performance.now() - this.#listedAt < maxAgeMs) return this.#entries;
    const listed = await this.#run('snapshots', '--json', '--no-lock', '--tag', TAG).catch((error: unknown) => {
      if (error instanceof ResticFailed && error.isMissing) return null;
      throw error;
    });
    this.#exists = listed !== null;
    this.#entries = ((JSON.parse(listed ?? 'null') ?? []) as Listed[]).map(entryOf);
    this.#listedAt = performance.now();
    return this.#entries;
  }

  async #find(name: string, file: string): Promise<Entry> {
    const found = newestIn(this.#entries, name, file) ?? newestIn(await this.#load(0), name, file);
    if (found === undefined) throw new Error(`the repository has no snapshot of ${name}/${file}`);
    return found;
  }

  async #write(name: string, file: string, content: AsyncIterable<Buffer>, revision = 0): Promise<void> {
    const tags = [...this.tagsOf(name, file), ...(revision > 0 ? [`revision=${revision}`] : [])];
    const args = ['backup', '--json', '--quiet', '--stdin', '--stdin-filename', file, '--tag', tags.join()];
    const source = content[Symbol.asyncIterator]();
    // Keep the first bytes that were sent, so that the write can be retried if the repository is locked. A small buffer
    // is enough. restic reads nothing until it has the lock, so a failed attempt consumes only what fits in the pipe.
    const sent: Buffer[] = [];
    let bytes = 0;
    const canRepeat = (): boolean => bytes <= 16 * 1024 * 1024;
    async function* input(): AsyncGenerator<Buffer> {
      yield* [...sent];
      for (let next = await source.next(); !next.done; next = await source.next()) {
        bytes += next.value.length;
        if (canRepeat()) sent.push(next.value);
        else sent.length = 0;
        yield next.value;
      }
    }
    const host = NAME.exec(name)?.[1] ?? TAG;
    const printed = await this.#whenUnlocked(() => text(this.#stream([...args, '--host', host], input())), canRepeat)
      .catch((error: Error) => {
        throw error instanceof ResticFailed
          ? new Error(`cannot write ${this.address(name)}/${file}: ${error.message}`)
          : error;
      })
      .finally(() => source.return?.());
    const { snapshot_id: id } = JSON.parse(printed.trim().split('\n').at(-1)!);
    this.#entries = [...this.#entries, { id, name, file, host, revision, bytes }];
  }

  async #forget(entries: readonly Entry[]): Promise<void> {
    if (entries.length > 0) await this.#run('forget', ...entries.map(({ id }) => id));
    this.#entries = this.#entries.filter(({ id }) => !entries.some((each) => each.id === id));
  }

  address(name: string): string {
    return `restic:${this.#address}${name === '' ? '' : `/${name}`}`;
  }

  async list(prefix: string): Promise<ReadonlyMap<string, readonly string[]>> {
    const files = new Map<string, string[]>();
    for (const { name, file } of await this.#load())
      if (name.startsWith(prefix)) files.set(name, [...new Set([...(files.get(name) ?? []), file])]);
    return files;
  }

  listingError(): string | undefined {
    return this.#unlisted;
  }

  async *read(name: string, file: string): AsyncGenerator<Buffer> {
    const { id } = await this.#find(name, file);
    if (file === MANIFESTS) return yield await this.#readSmall(id, file);
    if (file !== DESCRIPTION) return yield* this.#readLocked('dump', id, `/${file}`);
    const next = descriptionAfter(this.#entries, name);
    if (next !== undefined) void this.#description(next.id);
    yield await this.#description(id);
  }

  async sizeOf(name: string, file: string): Promise<number> {
    const { id, bytes } = await this.#find(name, file);
    return bytes ?? JSON.parse(await this.#run('stats', '--json', '--no-lock', id)).total_size;
  }

  async begin(name: string): Promise<Draft> {
    if (!this.#exists) await this.#load();
    if (!this.#exists) await this.#run('init');
    this.#exists = true;
    return {
      write: (file, content) => this.#write(name, file, content),
      read: (file) => this.read(name, file),
      finish: (description) => this.#write(name, DESCRIPTION, Readable.from([Buffer.from(description)])),
      discard: async () => {
        const ids = (await this.#load(0)).filter((each) => each.name === name).map(({ id }) => id);
        let attempts = 0;
        // If the repository is locked, retry only once. The lock may belong to a mover pod that was just stopped and
        // will never release it. Giving up is safe, because retention deletes leftover snapshots later.
        const forget = (): Promise<string> => text(this.#stream(['forget', ...ids]));
        if (ids.length > 0) await this.#whenUnlocked(forget, () => ++attempts < 2);
        this.#listedAt = Number.NEGATIVE_INFINITY;
      },
    };
  }

  async replace(name: string, file: string, content: string): Promise<void> {
    const revision = newestIn(await this.#load(), name, file)?.revision ?? 0;
    await this.#write(name, file, Readable.from([Buffer.from(content)]), revision + 1);
  }

  async remove(name: string, files: readonly string[]): Promise<void> {
    const own = (await this.#load()).filter((each) => each.name === name && files.includes(each.file));
    if (this.#unlisted !== undefined) throw new Error(`${name} is not deleted, because ${this.#unlisted}`);
    await this.#forget(own.filter(({ file }) => file === DESCRIPTION));
    await this.#forget(own.filter(({ file }) => file !== DESCRIPTION));
  }

  moverAccess(): Promise<MoverAccess | null> {
    // Invalidate the cached listing, because the mover pod that gets these settings adds snapshots by itself.
    this.#listedAt = Number.NEGATIVE_INFINITY;
    return moverAccessTo(this.#address, this.#env);
  }

  tagsOf(name: string, file: string): readonly string[] {
    return [TAG, `backup=${name}`, `file=${file}`];
  }

  async has(snapshot: string): Promise<boolean> {
    const isIt = ({ id }: Entry): boolean => id.startsWith(snapshot);
    return this.#entries.some(isIt) || (await this.#load(0)).some(isIt);
  }

  lastFinishedSnapshots(host: string): readonly string[] {
    const finished = new Set(this.#entries.filter(({ file }) => file === DESCRIPTION).map(({ name }) => name));
    const copies = this.#entries.filter(({ name, file }) => finished.has(name) && file.startsWith('snapshot.'));
    // restic lists the oldest snapshot first.
    const last = copies.findLast((each) => each.host === host);
    return copies.filter(({ name }) => name === last?.name).map(({ id }) => id);
  }

  async verify(snapshot: string): Promise<void> {
    for await (const _ of this.#readLocked('dump', snapshot, '/'));
  }

  async extract(snapshot: string, path: string, directory: string): Promise<void> {
    await text(
      this.#readLocked('restore', snapshot, '--verify', '--include', resticPattern(path), '--target', directory),
    );
  }

  async prune(): Promise<void> {
    await this.#run('prune');
  }
}
