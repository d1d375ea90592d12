/** A file's bytes are not text. The caller should put the file name in front of the message. */
export class TextError extends Error {}

const ENCODING_BY_MARK: Readonly<Record<string, string>> = { fffe: 'utf-16le', feff: 'utf-16be' };

/**
 * Decodes a file as UTF-8, or as UTF-16 if it has that byte order mark, as Windows PowerShell writes it.
 * @throws TextError if it is neither. With `fatal: false`, invalid bytes are replaced instead.
 */
export function readText(bytes: Uint8Array, options = { fatal: true }): string {
  const mark = Buffer.from(bytes.subarray(0, 2)).toString('hex');
  try {
    return new TextDecoder(ENCODING_BY_MARK[mark] ?? 'utf-8', options).decode(bytes);
  } catch {
    throw new TextError('it is neither UTF-8, nor UTF-16 with a byte order mark; save it as UTF-8');
  }
}
