import type { AwsSettings } from './aws-settings.ts';
import { piecesOf } from './pieces.ts';
import { pause, S3Client } from './s3-client.ts';
import { type BackupStore, DESCRIPTION, type Draft, descriptionFirst } from './store.ts';
import { textsIn } from './xml.ts';

const MIB = 1024 * 1024;
/** An upload has at most 10,000 parts, and nobody knows how much will come: they grow, to hold 1.7 TB in all. */
export const partSize = (index: number): number => 16 * MIB * (1 + Math.floor(index / 500));
const TRIES = 5;

/** Objects below a prefix of a bucket; the description comes last, and makes them a backup. */
export class S3Store implements BackupStore {
  readonly #address: string;
  readonly #prefix: string;
  readonly #client: S3Client;
  readonly #sizeOf: (index: number) => number;

  constructor(bucket: string, prefix: string, settings: AwsSettings, sizeOf = partSize) {
    this.#prefix = prefix === '' ? '' : `${prefix}/`;
    this.#address = `s3://${bucket}/${this.#prefix}`;
    this.#client = new S3Client(bucket, settings);
    this.#sizeOf = sizeOf;
  }

  address(name: string): string {
    return `${this.#address}${name}`;
  }

  #key(name: string, file: string): string {
    return `${this.#prefix}${name}/${file}`;
  }

  async list(beginning: string): Promise<ReadonlyMap<string, readonly string[]>> {
    const found = new Map<string, string[]>();
    const query: Record<string, string> = { 'list-type': '2', prefix: `${this.#prefix}${beginning}` };
    for (;;) {
      const xml = await (await this.#client.request('GET', '', { query })).text();
      for (const key of textsIn(xml, 'Key')) {
        const [name = '', ...file] = key.slice(this.#prefix.length).split('/');
        if (file.length > 0) found.set(name, [...(found.get(name) ?? []), file.join('/')]);
      }
      const [next] = textsIn(xml, 'NextContinuationToken');
      if (next === undefined) return found;
      query['continuation-token'] = next;
    }
  }

  /** A connection that breaks is taken up again where it broke. */
  async *read(name: string, file: string): AsyncIterable<Buffer> {
    let headers: Record<string, string> = {};
    let read = 0;
    for (let failures = 0; ; ) {
      const response = await this.#client.request('GET', this.#key(name, file), { headers });
      try {
        for await (const chunk of response.body ?? []) {
          read += chunk.length;
          failures = 0;
          yield Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength);
        }
        return;
      } catch (error) {
        if (++failures === TRIES) throw error;
        // Not of another object that has the name by now.
        headers = { range: `bytes=${read}-`, 'if-match': headers['if-match'] ?? response.headers.get('etag') ?? '*' };
        await pause(failures);
      }
    }
  }

  async sizeOf(name: string, file: string): Promise<number> {
    return Number((await this.#client.request('HEAD', this.#key(name, file))).headers.get('content-length'));
  }

  async #put(key: string, text: string): Promise<void> {
    await this.#client.request('PUT', key, { body: Buffer.from(text) });
  }

  async #upload(key: string, content: AsyncIterable<Buffer>): Promise<void> {
    const begun = await (await this.#client.request('POST', key, { query: { uploads: '' } })).text();
    const [uploadId = ''] = textsIn(begun, 'UploadId');
    try {
      const parts: string[] = [];
      const send = async (number: number, body: Buffer): Promise<void> => {
        const query = { partNumber: String(number), uploadId };
        const { headers } = await this.#client.request('PUT', key, { query, body });
        parts.push(`<Part><PartNumber>${number}</PartNumber><ETag>${headers.get('etag')}</ETag></Part>`);
      };
      // One is sent while the next one fills.
      let sending = Promise.resolve();
      let number = 0;
      for await (const { bytes } of piecesOf(content, this.#sizeOf)) {
        await sending;
        sending = send(++number, bytes);
        sending.catch(() => {});
      }
      await sending;
      const body = Buffer.from(`<CompleteMultipartUpload>${parts.join('')}</CompleteMultipartUpload>`);
      const done = await (await this.#client.request('POST', key, { query: { uploadId }, body })).text();
      // It answers 200 before it knows.
      if (done.includes('<Error>')) throw new Error(`${key}: ${textsIn(done, 'Message').join()}`);
    } catch (error) {
      await this.#client.request('DELETE', key, { query: { uploadId } }).catch(() => {});
      throw error;
    }
  }

  async begin(name: string): Promise<Draft> {
    const written: string[] = [];
    return {
      write: async (file, content) => {
        written.push(file);
        await this.#upload(this.#key(name, file), content);
      },
      read: (file) => this.read(name, file),
      finish: (description) => this.#put(this.#key(name, DESCRIPTION), description),
      discard: () => this.remove(name, [DESCRIPTION, ...written]),
    };
  }

  replace(name: string, file: string, text: string): Promise<void> {
    return this.#put(this.#key(name, file), text);
  }

  async remove(name: string, files: readonly string[]): Promise<void> {
    for (const file of descriptionFirst(files)) await this.#client.request('DELETE', this.#key(name, file));
  }
}
