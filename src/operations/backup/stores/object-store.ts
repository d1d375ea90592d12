import { buffer } from 'node:stream/consumers';
import type { Clock } from '../../../base/clock.ts';
import { ENTRY, hasRandomPart, NAME } from '../description.ts';
import { allPages, type Bucket, ObjectExists } from './bucket.ts';
import { downloadObject } from './download.ts';
import { refusesToReplace, reserve } from './reserve.ts';
import {
  type BackupStore,
  DESCRIPTION,
  type Draft,
  descriptionFirst,
  isRefusal,
  type Listing,
  ObjectMissing,
  type Remote,
  revisionOf,
} from './store.ts';
import { createObject, uploadFromPod, uploadObject } from './upload.ts';
import { allVersions, bucketAsOf, lastFinishedOfChanged } from './versions.ts';

/**
 * Stores backups as objects under a prefix in a bucket. A backup's description is written last, and marks the backup as
 * complete. If the bucket refuses to replace it, new texts go to `backup.yaml.1`, `backup.yaml.2` and so on, and `read`
 * returns the last of these revisions.
 */
export class ObjectStore implements BackupStore {
  readonly #bucket: Bucket;
  readonly #prefix: string;
  readonly #clock: Clock;
  /** The last revision of each backup's description, as of its latest listing. */
  readonly #revisions = new Map<string, number>();
  #refusesToReplace: boolean | undefined;
  readonly remote: Remote;
  readonly present: BackupStore | undefined;

  constructor(bucket: Bucket, prefix: string, clock: Clock, present?: BackupStore) {
    this.#bucket = bucket;
    this.#prefix = prefix === '' ? '' : `${prefix}/`;
    this.#clock = clock;
    this.present = present;
    this.remote = {
      hasTls: bucket.hasTls,
      open: async (files) => ({
        sign: ({ index, ...range }) =>
          bucket.signRange({ key: this.#key(files[index]!.name, files[index]!.file) }, range),
        close() {},
      }),
    };
  }

  address(name: string): string {
    return `${this.#bucket.address}/${this.#prefix}${name}`;
  }

  #key(name: string, file: string): string {
    return `${this.#prefix}${name}/${file}`;
  }

  asOf(time: number): BackupStore {
    return (
      this.present?.asOf?.(time) ??
      new ObjectStore(bucketAsOf(this.#bucket, time), this.#prefix.slice(0, -1), this.#clock, this)
    );
  }

  async timeBeforeLoss(prefixes: readonly string[]): Promise<number | undefined> {
    const versions = await Promise.all(prefixes.map((each) => allVersions(this.#bucket, `${this.#prefix}${each}`)));
    return lastFinishedOfChanged(versions.flat());
  }

  async list(prefix: string, most?: number): Promise<Listing> {
    const found = new Map<string, string[]>();
    for (const key of await allPages(
      (token, left) => this.#bucket.keys(`${this.#prefix}${prefix}`, token, left),
      most,
    )) {
      const [name = '', ...file] = key.slice(this.#prefix.length).split('/');
      if (file.length > 0) found.set(name, [...(found.get(name) ?? []), file.join('/')]);
    }
    if (most === undefined)
      for (const [name, files] of found)
        this.#revisions.set(name, files.includes(DESCRIPTION) ? Math.max(...files.map(revisionOf)) : 0);
    return found;
  }

  async #revisionOf(name: string, file: string): Promise<number> {
    if (file !== DESCRIPTION) return 0;
    // Tests are recorded with backups, so a log piece is not worth a request.
    if (!this.#revisions.has(name) && NAME.test(name))
      await this.list(`${name}/`).catch((error: unknown) => {
        if (!isRefusal(error)) throw error;
      });
    return this.#revisions.get(name) ?? 0;
  }

  async *read(name: string, file: string): AsyncGenerator<Buffer> {
    const revision = await this.#revisionOf(name, file);
    yield* downloadObject(this.#bucket, this.#key(name, revision === 0 ? file : `${file}.${revision}`), this.#clock);
  }

  async sizeOf(name: string, file: string): Promise<number> {
    const head = await this.#bucket.head({ key: this.#key(name, file) });
    if (head.bytes !== undefined) return head.bytes;
    // Content-Length is missing if a proxy compresses the response, so download the file and count its bytes.
    let bytes = 0;
    for await (const chunk of this.read(name, file)) bytes += chunk.length;
    return bytes;
  }

  async isArchived(name: string, file: string): Promise<boolean> {
    return (await this.#bucket.head({ key: this.#key(name, file) })).isArchived === true;
  }

  async mayReplace(): Promise<boolean> {
    return this.#bucket.mayIgnoreConditions === true && !(await this.enforcesConditions());
  }

  async enforcesConditions(): Promise<boolean> {
    this.#refusesToReplace ??= await refusesToReplace(this.#bucket, this.#prefix);
    return this.#refusesToReplace;
  }

  async createOnce(name: string, description: string): Promise<boolean | undefined> {
    if (!(await this.enforcesConditions())) return undefined;
    return createObject(this.#bucket, this.#key(name, DESCRIPTION), Buffer.from(description)).then(
      () => true,
      (error: unknown) => (error instanceof ObjectExists ? false : Promise.reject(error)),
    );
  }

  /** Only a backup's name can be taken twice, because the other names have a random part. */
  async #needsReserving(name: string): Promise<boolean> {
    return ENTRY.test(name) && !hasRandomPart(name) && (await this.mayReplace());
  }

  async begin(name: string): Promise<Draft> {
    const written = (await this.#needsReserving(name)) ? [await reserve(this.#bucket, this.#key(name, ''))] : [];
    let mayBeDescribed = false;
    return {
      write: async (file, content, expectedBytes) => {
        await uploadObject(this.#bucket, this.#key(name, file), content, expectedBytes);
        written.push(file);
      },
      upload: (file, expectedBytes) =>
        uploadFromPod(this.#bucket, this.#key(name, file), expectedBytes, () => written.push(file)),
      read: (file) => this.read(name, file),
      finish: (description) => {
        mayBeDescribed = true;
        return this.#put(this.#key(name, DESCRIPTION), Buffer.from(description));
      },
      // If this draft wrote nothing, delete nothing: any objects under this name belong to another backup.
      discard: () => this.remove(name, mayBeDescribed && written.length > 0 ? [DESCRIPTION, ...written] : written),
    };
  }

  async #put(key: string, body: Buffer): Promise<void> {
    await this.#bucket.put(key, body).catch(async (error: unknown) => {
      if (!isRefusal(error)) throw error;
      const stored = await buffer(downloadObject(this.#bucket, key, this.#clock)).catch(() => null);
      // A bucket policy may allow only conditional writes, which cannot replace anything.
      if (stored === null) return createObject(this.#bucket, key, body);
      // An attempt whose response was lost may have written it.
      if (!stored.equals(body)) throw error;
    });
  }

  async replace(name: string, file: string, text: string): Promise<void> {
    const body = Buffer.from(text);
    const revision = await this.#revisionOf(name, file);
    if (revision > 0) return this.#addRevision(name, revision + 1, body);
    await this.#put(this.#key(name, file), body).catch((error: unknown) => {
      if (file !== DESCRIPTION || !isRefusal(error)) throw error;
      return this.#addRevision(name, 1, body);
    });
  }

  async #addRevision(name: string, revision: number, body: Buffer): Promise<void> {
    try {
      await createObject(this.#bucket, this.#key(name, `${DESCRIPTION}.${revision}`), body);
      this.#revisions.set(name, revision);
    } catch (error) {
      if (!(error instanceof ObjectExists)) throw error;
      await this.list(`${name}/`);
      const last = this.#revisions.get(name) ?? 0;
      if (last < revision) throw error;
      await this.#addRevision(name, last + 1, body);
    }
  }

  async remove(name: string, files: readonly string[]): Promise<void> {
    this.#revisions.delete(name);
    for (const file of descriptionFirst(files))
      await this.#bucket.delete(this.#key(name, file)).catch((error: unknown) => {
        if (!(error instanceof ObjectMissing)) throw error;
      });
  }
}
