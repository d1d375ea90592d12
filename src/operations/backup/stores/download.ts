import type { Clock } from '../../../base/clock.ts';
import { noteStreamed } from '../../../base/streamed-bytes.ts';
import type { Bucket, Head } from './bucket.ts';
import { pauseAfter } from './retries.ts';

const ATTEMPTS_WITHOUT_PROGRESS = 5;

/**
 * Reads an object. If the download breaks off or stalls, it resumes where it stopped, provided that the object
 * has not changed.
 */
export async function* downloadObject(bucket: Bucket, key: string, clock: Clock): AsyncGenerator<Buffer> {
  let first: Head | undefined;
  let delivered = 0;
  for (let failures = 0; ; ) {
    const response = await bucket.get({ key }, delivered === 0 ? undefined : { offset: delivered, tag: first?.tag });
    if (delivered === 0) first = response;
    // A store that ignores the Range header sends the whole object again. The bytes that were already delivered are
    // then skipped.
    let position = response.isPartial ? delivered : 0;
    try {
      for await (const chunk of response.body) {
        const fresh = chunk.subarray(Math.min(chunk.length, delivered - position));
        position += chunk.length;
        noteStreamed(chunk.length);
        if (fresh.length === 0) continue;
        delivered += fresh.length;
        failures = 0;
        yield fresh;
      }
      if (delivered >= (first?.bytes ?? 0)) return;
      throw new Error(`the download ended after ${delivered} of ${first?.bytes} bytes`);
    } catch (error) {
      if (delivered === first?.bytes) return;
      if (++failures === ATTEMPTS_WITHOUT_PROGRESS)
        throw new Error(`${bucket.address}/${key}: ${(error as Error).message}`, { cause: error });
      await pauseAfter(clock, failures);
    }
  }
}
