interface Piece {
  readonly bytes: Buffer;
  readonly isLast: boolean;
}

/**
 * Cuts a stream into pieces, where `sizeOf(index)` gives each piece's size in bytes. Only the last piece may be
 * shorter. An empty stream yields one empty piece.
 */
export async function* piecesOf(
  content: AsyncIterable<Buffer>,
  sizeOf: (index: number) => number,
): AsyncGenerator<Piece> {
  let index = 0;
  let bytes = Buffer.allocUnsafeSlow(sizeOf(index));
  let used = 0;
  for await (const chunk of content) {
    for (let at = 0; at < chunk.length; ) {
      // Yield a full piece only when more data arrives, because until then it could be the last piece.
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
