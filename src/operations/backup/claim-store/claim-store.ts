import { PassThrough, Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { compact } from '../../databases/shell/script.ts';
import { digestOf } from '../../workload/transfer/digest.ts';
import type { Measured } from '../../workload/transfer/receipt.ts';
import type { Streams } from '../../workload/transfer/transfer.ts';
import { type Serve, servedRemote, servedUpload } from '../direct/served.ts';
import { ABANDONED_MS, DRAFT, DRAFT_SUFFIX } from '../stores/drafts.ts';
import {
  type BackupStore,
  DESCRIPTION,
  type Draft,
  descriptionFirst,
  isOwnFile,
  type Listing,
  type Remote,
} from '../stores/store.ts';
import FILES from './files.sh?raw' with { type: 'text' };

/** Runs a command where the claim is mounted, and proves that its input or output arrived whole. */
type Run = (command: readonly string[], streams: Streams) => Promise<Measured>;

/** A store has hundreds of log pieces a day, and each command costs a round trip, so this many are read at a time. */
const PIECES_AT_ONCE = 200;
const SMALL_BYTES = 16 * 1024;

interface Prefetched {
  readonly bytes: number;
  readonly content: Buffer | undefined;
}

const streamOf = (text: string): AsyncIterable<Buffer> => Readable.from([Buffer.from(text)]);

/** A store on a claim, with the layout and file modes of `DirectoryStore`, which Jobs use for the same files. */
export class ClaimStore implements BackupStore {
  readonly #address: string;
  readonly #root: string;
  readonly #command: Run;
  /** The files of the complete log pieces that were listed, and not yet prefetched. */
  readonly #pieces = new Map<string, readonly string[]>();
  readonly #batches = new Map<string, Promise<ReadonlyMap<string, Prefetched> | undefined>>();
  readonly #serve: Serve | undefined;
  readonly remote: Remote | undefined;
  readonly unmount: BackupStore['unmount'];

  constructor(address: string, root: string, run: Run, serve?: Serve, unmount?: () => Promise<void>) {
    this.unmount = unmount;
    this.#serve = serve;
    this.remote = serve && servedRemote(serve);
    this.#address = address;
    this.#root = root;
    this.#command = run;
  }

  address(name: string): string {
    return name === '' ? this.#address : `${this.#address}/${name}`;
  }

  async #run(words: readonly string[], streams: Streams = {}): Promise<void> {
    await this.#measure(words, streams);
  }

  #measure(words: readonly string[], streams: Streams): Promise<Measured> {
    return this.#command(['sh', '-c', compact(FILES), 'sh', this.#root, ...words], streams).catch((cause: Error) => {
      const code = cause.message.includes('No such file') ? 'ENOENT: ' : '';
      throw new Error(`${code}${this.address(words[1] ?? '')}: ${cause.message}`, { cause });
    });
  }

  async *#output(...words: readonly string[]): AsyncGenerator<Buffer> {
    const output = new PassThrough();
    this.#run(words, { output }).then(
      () => output.end(),
      (error: Error) => output.destroy(error),
    );
    yield* output;
  }

  async #sizes(paths: readonly string[]): Promise<readonly number[]> {
    return String(await buffer(this.#output('sizes', ...paths)))
      .trim()
      .split('\n')
      .map(Number);
  }

  async #fetch(paths: readonly string[]): Promise<ReadonlyMap<string, Prefetched> | undefined> {
    const sizes = await this.#sizes(paths);
    const small = paths.filter((_, index) => sizes[index]! <= SMALL_BYTES);
    const all = await buffer(this.#output('read', ...small));
    const found = new Map<string, Prefetched>();
    let offset = 0;
    for (const [index, bytes] of sizes.entries()) {
      const content = bytes <= SMALL_BYTES ? all.subarray(offset, offset + bytes) : undefined;
      offset += content?.length ?? 0;
      found.set(paths[index]!, { bytes, content });
    }
    return offset === all.length ? found : undefined;
  }

  /** Log pieces never change. If a batch fails, each of its files is read alone, and reports its own error. */
  async #prefetched(name: string, file: string): Promise<Prefetched | undefined> {
    if (this.#pieces.has(name)) {
      const names = [...this.#pieces.keys()];
      const batch = names.splice(names.indexOf(name), PIECES_AT_ONCE);
      const paths = batch.flatMap((piece) => this.#pieces.get(piece)!.map((each) => `${piece}/${each}`));
      const fetching = this.#fetch(paths).catch(() => undefined);
      for (const piece of batch) {
        this.#pieces.delete(piece);
        this.#batches.set(piece, fetching);
      }
    }
    return (await this.#batches.get(name))?.get(`${name}/${file}`);
  }

  async list(prefix: string): Promise<Listing> {
    const listing = new Map<string, string[]>();
    for (const path of String(await buffer(this.#output('list', prefix)))
      .split('\0')
      .slice(0, -1)) {
      const [name = '', file] = path.split('/');
      if (file) listing.get(name)?.push(file);
      else listing.set(name, []);
    }
    for (const [name, files] of listing)
      if (/^log\..*-[0-9a-f]{4}$/.test(name) && files.includes(DESCRIPTION) && !this.#batches.has(name))
        this.#pieces.set(name, files);
    return listing;
  }

  async *read(name: string, file: string): AsyncGenerator<Buffer> {
    const content = (await this.#prefetched(name, file))?.content;
    yield* content === undefined ? this.#output('read', `${name}/${file}`) : [content];
  }

  async digest(name: string, file: string): Promise<Measured> {
    if ((await this.#prefetched(name, file))?.content !== undefined) return digestOf(this.read(name, file));
    return this.#measure(['read', `${name}/${file}`], {});
  }

  async sizeOf(name: string, file: string): Promise<number> {
    return (await this.#prefetched(name, file))?.bytes ?? (await this.#sizes([`${name}/${file}`]))[0]!;
  }

  async #removeAbandonedDrafts(): Promise<void> {
    for (const [name, files] of await this.list('')) {
      if (!DRAFT.test(name) || !files.every(isOwnFile)) continue;
      const recent = await buffer(this.#output('recent', name, String(ABANDONED_MS / 60_000)));
      if (recent.length === 0) await this.remove(name, files);
    }
  }

  async begin(name: string): Promise<Draft> {
    const part = `${name}${DRAFT_SUFFIX}`;
    // Clean-up must not block a backup, and the next one tries again.
    await this.#removeAbandonedDrafts().catch(() => {});
    await this.#run(['begin', part]);
    const write: Draft['write'] = (file, input) => this.#run(['write', `${part}/${file}`], { input });
    return {
      write,
      read: (file) => this.read(part, file),
      digest: (file) => this.digest(part, file),
      upload: (file) => servedUpload(this.#serve!, `${part}/${file}`),
      finish: async (description) => {
        await write(DESCRIPTION, streamOf(description));
        await this.#run(['finish', part, name]);
      },
      discard: () => this.#run(['discard', part]),
    };
  }

  async replace(name: string, file: string, text: string): Promise<void> {
    // Two commands, because the file may replace the old one only once its transfer is proved.
    await this.#run(['write', `${name}/${file}.tmp`], { input: streamOf(text) });
    await this.#run(['replace', `${name}/${file}`]);
    this.#batches.delete(name);
  }

  async remove(name: string, files: readonly string[]): Promise<void> {
    this.#pieces.delete(name);
    this.#batches.delete(name);
    await this.#run(['remove', name, ...descriptionFirst(files)]);
  }
}
