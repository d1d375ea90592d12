/**
 * Thrown when a file's bytes cannot be decoded as text reliably. The caller should put the file name in front of the
 * message.
 */
export class TextError extends Error {}

/** Byte order marks and the encodings they indicate (Unicode standard, section 23.8). */
const MARKS: readonly (readonly [readonly number[], string])[] = [
  [[0xef, 0xbb, 0xbf], 'utf-8'],
  [[0xff, 0xfe], 'utf-16le'],
  [[0xfe, 0xff], 'utf-16be'],
];

/** The usual encoding of Windows files that are not UTF-8. */
const LEGACY = 'windows-1252';
const AROUND = 24;

/**
 * Decodes a file as UTF-8 or UTF-16, with or without a byte order mark.
 * @throws TextError for any other encoding, with the line number and a best-guess decoding of that line
 */
export function readText(bytes: Uint8Array): string {
  const mark = MARKS.find(([start]) => start.every((byte, index) => bytes[index] === byte));
  const encoding = mark?.[1] ?? unmarked(bytes);
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    throw new TextError(errorMessage(bytes, encoding));
  }
}

/**
 * Guesses the encoding of a file that has no byte order mark. A manifest starts with an ASCII character, so a zero in
 * one of the first two bytes indicates UTF-16.
 */
function unmarked(bytes: Uint8Array): string {
  if (bytes.length >= 2 && bytes[0] === 0 && bytes[1] !== 0) return 'utf-16be';
  if (bytes.length >= 2 && bytes[0] !== 0 && bytes[1] === 0) return 'utf-16le';
  return 'utf-8';
}

function errorMessage(bytes: Uint8Array, encoding: string): string {
  if (encoding !== 'utf-8') return 'ends in the middle of a UTF-16 character; save it as UTF-8';
  const at = firstInvalid(bytes);
  const line = bytes.subarray(0, at).reduce((count, byte) => count + (byte === 10 ? 1 : 0), 1);
  const lineStart = bytes.lastIndexOf(10, at) + 1;
  const lineEnd = bytes.indexOf(10, at);
  const from = Math.max(lineStart, at - AROUND);
  const shown = bytes.subarray(from, Math.min(lineEnd < 0 ? bytes.length : lineEnd, at + AROUND));
  const guess = new TextDecoder(LEGACY).decode(shown).trim();
  return `line ${line} is not UTF-8 (perhaps Windows-1252: "${guess}"); save it as UTF-8`;
}

/** Finds the offset of the first invalid UTF-8 byte by binary search. The result may be a few bytes early. */
function firstInvalid(bytes: Uint8Array): number {
  let [good, bad] = [0, bytes.length];
  while (good < bad) {
    const middle = (good + bad + 1) >> 1;
    // Decode with `stream: true`, so that a prefix that ends in the middle of a character is not an error.
    const decoder = new TextDecoder('utf-8', { fatal: true });
    try {
      decoder.decode(bytes.subarray(0, middle), { stream: true });
      good = middle;
    } catch {
      bad = middle - 1;
    }
  }
  // `good` may include the first byte of the invalid character, because the decoder accepts an unfinished sequence. So
  // step back one byte.
  return Math.max(0, good - 1);
}
