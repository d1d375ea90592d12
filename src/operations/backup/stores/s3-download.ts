import { GetObjectCommand } from '@aws-sdk/client-s3';
import type { Clock } from '../../../base/clock.ts';
import { noteStreamed } from '../../../base/streamed-bytes.ts';
import type { Bucket } from './s3-client.ts';
import { pauseAfter } from './s3-retries.ts';

const ATTEMPTS_WITHOUT_PROGRESS = 5;

/**
 * Reads an S3 object. If the download breaks off or stalls, it resumes where it stopped, provided that the object's
 * ETag has not changed.
 */
export async function* downloadObject(bucket: Bucket, Key: string, clock: Clock): AsyncGenerator<Buffer> {
  let first: { readonly ETag?: string | undefined; readonly ContentLength?: number | undefined } | undefined;
  let delivered = 0;
  for (let failures = 0; ; ) {
    const rest = delivered === 0 ? {} : { Range: `bytes=${delivered}-`, IfMatch: first?.ETag };
    const response = await bucket.call(Key, (client) =>
      client.send(new GetObjectCommand({ Bucket: bucket.name, Key, ...rest })),
    );
    if (delivered === 0) first = response;
    // A store that ignores the Range header sends the whole object again. The bytes that were already delivered are
    // then skipped.
    let position = response.$metadata.httpStatusCode === 206 ? delivered : 0;
    try {
      for await (const chunk of response.Body as AsyncIterable<Buffer>) {
        const fresh = chunk.subarray(Math.min(chunk.length, delivered - position));
        position += chunk.length;
        noteStreamed(chunk.length);
        if (fresh.length === 0) continue;
        delivered += fresh.length;
        failures = 0;
        yield fresh;
      }
      if (delivered >= (first?.ContentLength ?? 0)) return;
      throw new Error(`the download ended after ${delivered} of ${first?.ContentLength} bytes`);
    } catch (error) {
      if (delivered === first?.ContentLength) return;
      if (++failures === ATTEMPTS_WITHOUT_PROGRESS) throw bucket.failure(Key, error);
      await pauseAfter(clock, failures);
    }
  }
}
