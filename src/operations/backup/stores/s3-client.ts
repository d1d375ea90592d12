import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { AwsClient } from 'aws4fetch';
import { type AwsSettings, amazonHost } from './aws-settings.ts';
import { signing } from './aws-signer.ts';
import { textsIn } from './xml.ts';

interface S3Request {
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Buffer;
}

const TRIES = 6;
const FIRST_PAUSE_MS = 200;

export const pause = (failures: number): Promise<void> =>
  sleep(FIRST_PAUSE_MS * 2 ** failures * (0.5 + Math.random() / 2));

/** Requests about one bucket, signed, and tried again where that may help. */
export class S3Client {
  readonly #signer: () => Promise<AwsClient>;
  readonly #bucket: string;
  readonly #base: string;

  constructor(bucket: string, settings: AwsSettings) {
    const { region, endpoint } = settings;
    this.#bucket = bucket;
    this.#signer = signing(settings);
    const amazon = amazonHost('s3', region);
    // A certificate for *.s3… covers no bucket with a dot in its name.
    this.#base = endpoint
      ? `${endpoint}/${bucket}`
      : bucket.includes('.')
        ? `https://${amazon}/${bucket}`
        : `https://${bucket}.${amazon}`;
  }

  /** @throws Error with the object and what the server said of it */
  async request(method: string, key: string, { query = {}, headers = {}, body }: S3Request = {}): Promise<Response> {
    const path = key.split('/').map(encodeURIComponent).join('/');
    const url = `${this.#base}/${path}?${new URLSearchParams(query)}`.replace(/\?$/, '');
    const sha256 = createHash('sha256')
      .update(body ?? '')
      .digest('hex');
    const init = { method, headers: { ...headers, 'x-amz-content-sha256': sha256 }, ...(body && { body }) };
    for (let failures = 1; ; failures++) {
      let said: string;
      try {
        const response = await fetch(await (await this.#signer()).sign(url, init));
        if (response.ok) return response;
        const text = await response.text();
        const [code = `HTTP ${response.status}`] = textsIn(text, 'Code');
        said = [code, ...textsIn(text, 'Message')].join(': ');
        if (response.status < 500 && response.status !== 429) failures = TRIES;
      } catch (error) {
        const { message, cause } = error as Error;
        said = `${new URL(url).host}: ${(cause as Error | undefined)?.message || message}`;
      }
      if (failures >= TRIES) throw new Error(`s3://${this.#bucket}/${key}: ${said}`);
      await pause(failures);
    }
  }
}
