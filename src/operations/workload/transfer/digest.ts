import { createHash } from 'node:crypto';

/** Length and SHA-256 of a stream. */
export class Digest {
  readonly #hash = createHash('sha256');
  bytes = 0;

  add(chunk: Buffer): void {
    this.#hash.update(chunk);
    this.bytes += chunk.length;
  }

  async *through(content: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of content) {
      this.add(chunk);
      yield chunk;
    }
  }

  /** Call once, at the end. */
  result(): { readonly bytes: number; readonly sha256: string } {
    return { bytes: this.bytes, sha256: this.#hash.digest('hex') };
  }
}

export async function digestOf(content: AsyncIterable<Buffer>): Promise<ReturnType<Digest['result']>> {
  const digest = new Digest();
  for await (const chunk of content) digest.add(chunk);
  return digest.result();
}
