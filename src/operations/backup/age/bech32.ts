const LETTERS = 'qpzry9x8gf2tvdw0s3jn54khce6mua7l';
const GENERATOR = [0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3];

function polymod(values: readonly number[]): number {
  let sum = 1;
  for (const value of values) {
    const top = sum >>> 25;
    sum = ((sum & 0x1ffffff) << 5) ^ value;
    for (const [bit, factor] of GENERATOR.entries()) if ((top >>> bit) & 1) sum ^= factor;
  }
  return sum;
}

/**
 * Decodes a string such as `age1…` into its prefix and bytes; null if the checksum does not match.
 * https://github.com/bitcoin/bips/blob/master/bip-0173.mediawiki
 */
export function fromBech32(text: string): { readonly kind: string; readonly bytes: Buffer } | null {
  const lower = text.toLowerCase();
  if (text !== lower && text !== text.toUpperCase()) return null;
  const end = lower.lastIndexOf('1');
  const kind = lower.slice(0, end);
  const values = [...lower.slice(end + 1)].map((letter) => LETTERS.indexOf(letter));
  if (end < 1 || values.length < 6 || values.includes(-1)) return null;
  const codes = [...kind].map((letter) => letter.charCodeAt(0));
  if (polymod([...codes.map((code) => code >> 5), 0, ...codes.map((code) => code & 31), ...values]) !== 1) return null;
  const bytes: number[] = [];
  let [held, bits] = [0, 0];
  for (const value of values.slice(0, -6)) {
    held = ((held << 5) | value) & 0xfff;
    bits += 5;
    if (bits < 8) continue;
    bits -= 8;
    bytes.push((held >> bits) & 0xff);
  }
  // The remaining bits are padding.
  if (bits > 4 || (held & ((1 << bits) - 1)) !== 0) return null;
  return { kind, bytes: Buffer.from(bytes) };
}

export function toBech32(kind: string, bytes: Buffer): string {
  const bits = [...bytes].map((byte) => byte.toString(2).padStart(8, '0')).join('');
  const values = (bits.match(/.{1,5}/g) ?? []).map((group) => Number.parseInt(group.padEnd(5, '0'), 2));
  const codes = [...kind].map((letter) => letter.charCodeAt(0));
  const prefix = [...codes.map((code) => code >> 5), 0, ...codes.map((code) => code & 31)];
  const sum = polymod([...prefix, ...values, 0, 0, 0, 0, 0, 0]) ^ 1;
  const checksum = [25, 20, 15, 10, 5, 0].map((shift) => (sum >>> shift) & 31);
  return `${kind}1${[...values, ...checksum].map((value) => LETTERS[value]).join('')}`;
}
