// The CRC-64 of ECMA-182 in the variant that xz and Go use, computed in two halves because BigInt is slow.
const POLYNOMIAL = 0xc96c5795d7870f42n;

function entryFor(byte: number): bigint {
  let crc = BigInt(byte);
  for (let bit = 0; bit < 8; bit++) crc = (crc >> 1n) ^ (crc & 1n ? POLYNOMIAL : 0n);
  return crc;
}

const TABLE = Array.from({ length: 256 }, (_, byte) => entryFor(byte));
const LOW = Int32Array.from(TABLE, (entry) => Number(BigInt.asIntN(32, entry)));
const HIGH = Int32Array.from(TABLE, (entry) => Number(BigInt.asIntN(32, entry >> 32n)));

/** Continues the checksum `crc` over more bytes. */
export function crc64(bytes: Buffer, crc = 0n): bigint {
  let low = ~Number(BigInt.asIntN(32, crc));
  let high = ~Number(BigInt.asIntN(32, crc >> 32n));
  for (let at = 0; at < bytes.length; at++) {
    const index = (low ^ bytes[at]!) & 0xff;
    low = ((low >>> 8) | (high << 24)) ^ LOW[index]!;
    high = (high >>> 8) ^ HIGH[index]!;
  }
  return (BigInt(~high >>> 0) << 32n) | BigInt(~low >>> 0);
}
