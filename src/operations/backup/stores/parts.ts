const MIB = 1024 * 1024;
export const MAX_PARTS = 10_000;
const SMALLEST_MIB = 8;
const LARGEST_MIB = 1024;
const EQUAL_PARTS = 5000;
const GROWTH_MIB = 16;
const PARTS_PER_STEP = 120;

/**
 * Returns a function that gives the size of each part of a multipart upload.
 *
 * Some stores, such as R2, need parts of equal size. The first `EQUAL_PARTS` parts therefore share one size, chosen so
 * that they hold `expectedBytes` plus a margin. If the upload is much longer than expected, the later parts grow. Any
 * upload of up to 1.7 TB then fits into `MAX_PARTS`.
 */
export function partSizes(expectedBytes = 0): (index: number) => number {
  const wantedMib = Math.ceil((1.5 * expectedBytes) / EQUAL_PARTS / MIB) || 0;
  const equalMib = Math.min(LARGEST_MIB, Math.max(SMALLEST_MIB, wantedMib));
  return (index) => MIB * Math.max(equalMib, GROWTH_MIB * Math.ceil((index + 1 - EQUAL_PARTS) / PARTS_PER_STEP));
}

/**
 * Cuts a stream into parts, where `sizeOf(index)` gives each part's size in bytes. Only the last part may be shorter.
 * An empty stream yields one empty part. The caller must be done with part N before it requests part N + 2, because the
 * two share a buffer.
 */
export async function* partsOf(
  content: AsyncIterable<Buffer>,
  sizeOf: (index: number) => number,
): AsyncGenerator<{ readonly bytes: Buffer; readonly isLast: boolean }> {
  let index = 0;
  let bytes = Buffer.allocUnsafeSlow(sizeOf(index));
  let spare: typeof bytes | undefined;
  let used = 0;
  for await (const chunk of content) {
    for (let at = 0; at < chunk.length; ) {
      if (used === bytes.length) {
        yield { bytes, isLast: false };
        const size = sizeOf(++index);
        [bytes, spare] = [spare?.length === size ? spare : Buffer.allocUnsafeSlow(size), bytes];
        used = 0;
      }
      const copied = chunk.copy(bytes, used, at);
      at += copied;
      used += copied;
    }
  }
  yield { bytes: bytes.subarray(0, used), isLast: true };
}
