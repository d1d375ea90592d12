interface Piece {
  readonly bytes: Buffer;
  readonly isLast: boolean;
}

/** Cuts a stream into pieces of these sizes. Only the last may be shorter; it is empty for an empty stream. */
export async function* piecesOf(
  content: AsyncIterable<Buffer>,
  sizeOf: (index: number) => number,
): AsyncGenerator<Piece> {
  let index = 0;
  let bytes = Buffer.allocUnsafeSlow(sizeOf(index));
  let used = 0;
  for await (const chunk of content) {
    for (let at = 0; at < chunk.length; ) {
      // A full piece is known not to be the last only once more data arrives.
      if (used === bytes.length) {
        yield { bytes, isLast: false };
        bytes = Buffer.allocUnsafeSlow(sizeOf(++index));
        used = 0;
      }
      const copied = chunk.copy(bytes, used, at);
      at += copied;
      used += copied;
    }
  }
  yield { bytes: bytes.subarray(0, used), isLast: true };
}
