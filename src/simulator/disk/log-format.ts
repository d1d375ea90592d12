import { crc32 } from 'node:zlib';
import { decodeRecord, encodeRecord, type LogRecord } from '../../store/backends/lmdb-log.ts';
import type { BackendWrite } from '../../store/store.ts';
import { SECTOR_BYTES } from './sector.ts';

/** `PRDF`, the first bytes of every frame. */
const MAGIC = 0x50524446;
/**
 * The header has four 4-byte fields: magic, checksum, the previous frame's checksum, and payload length. The batch's
 * 8-byte revision follows.
 */
const HEADER = 16 + 8;
/** The size of a record's header, which holds the record's length and revision. */
const RECORD_HEADER = 4 + 8;

/** One batch as stored on disk. */
export interface Frame {
  readonly checksum: number;
  readonly previousChecksum: number;
  readonly revision: number;
  readonly records: readonly LogRecord[];
  /** Size on disk, rounded up to whole sectors. */
  readonly sizeBytes: number;
}

/** Thrown when an acknowledged frame is corrupt. Continuing would lose it silently. */
export class LogDamaged extends Error {
  readonly offset: number;
  constructor(offset: number) {
    super(`the log is damaged at byte ${offset}: whole frames follow the broken one, so it is no torn tail`);
    this.name = 'LogDamaged';
    this.offset = offset;
  }
}

const wholeSectors = (bytes: number): number => Math.ceil(bytes / SECTOR_BYTES) * SECTOR_BYTES;

/**
 * Encodes a batch as one frame. Frames fill whole sectors, so a synced sector is never rewritten. Each frame includes
 * the previous frame's checksum, so leftovers from an overwritten log are not mistaken for part of the current log.
 */
export function encodeFrame(batch: readonly BackendWrite[], revision: number, previousChecksum: number): Buffer {
  const records = batch.map((write) => encodeRecord(write));
  const payload = records.reduce((sum, record) => sum + RECORD_HEADER + record.length, 0);
  const frame = Buffer.alloc(wholeSectors(HEADER + payload));
  frame.writeUInt32LE(MAGIC, 0);
  frame.writeUInt32LE(previousChecksum, 8);
  frame.writeUInt32LE(payload, 12);
  frame.writeDoubleLE(revision, 16);
  let at = HEADER;
  records.forEach((record, i) => {
    frame.writeUInt32LE(record.length, at);
    frame.writeDoubleLE(batch[i]!.revision, at + 4);
    record.copy(frame, at + RECORD_HEADER);
    at += RECORD_HEADER + record.length;
  });
  frame.writeUInt32LE(crc32(frame.subarray(8, at)), 4);
  return frame;
}

/** The complete, valid frame at `offset`, or null. */
export function frameAt(image: Buffer, offset: number): Frame | null {
  if (offset + HEADER > image.length || image.readUInt32LE(offset) !== MAGIC) return null;
  const end = offset + HEADER + image.readUInt32LE(offset + 12);
  const checksum = image.readUInt32LE(offset + 4);
  if (end > image.length || crc32(image.subarray(offset + 8, end)) !== checksum) return null;
  return {
    checksum,
    previousChecksum: image.readUInt32LE(offset + 8),
    revision: image.readDoubleLE(offset + 16),
    records: recordsOf(image, offset + HEADER, end),
    sizeBytes: wholeSectors(end - offset),
  };
}

/** Builds the Frame that `frameAt` would decode from `encoded`, without decoding it. */
export function frameOf(batch: readonly BackendWrite[], revision: number, encoded: Buffer): Frame {
  return {
    checksum: encoded.readUInt32LE(4),
    previousChecksum: encoded.readUInt32LE(8),
    revision,
    records: batch.map(({ key, revision, previous, bytes, last }) => ({
      revision,
      previous,
      removed: bytes === null,
      key,
      bytes: bytes ?? last ?? NO_BYTES,
    })),
    sizeBytes: encoded.length,
  };
}

const NO_BYTES = Buffer.alloc(0);

function recordsOf(image: Buffer, from: number, end: number): LogRecord[] {
  const records: LogRecord[] = [];
  for (let at = from; at < end; ) {
    const start = at + RECORD_HEADER;
    const next = start + image.readUInt32LE(at);
    records.push(decodeRecord(image.readDoubleLE(at + 4), image.subarray(start, next)));
    at = next;
  }
  return records;
}

export interface RecoveredLog {
  readonly frames: readonly Frame[];
  /** The offset at which to write the next frame. That frame overwrites any half-written frame that a crash left. */
  readonly endBytes: number;
}

/**
 * Reads frames from the disk content (`image`), up to the first broken frame.
 *
 * Batches are written one at a time, so a crash can break only the last frame, which is not acknowledged yet and can be
 * dropped. If an intact, newer frame follows the broken one, acknowledged data is corrupt, and LogDamaged is thrown.
 *
 * To avoid decoding a frame again, `known` may return a cached frame whose bytes on disk are unchanged.
 */
export function recoverLog(
  image: Buffer,
  known: (image: Buffer, offset: number) => Frame | null = () => null,
): RecoveredLog {
  const frames: Frame[] = [];
  let endBytes = 0;
  let previous = 0;
  for (;;) {
    const frame = known(image, endBytes) ?? frameAt(image, endBytes);
    if (frame === null || frame.previousChecksum !== previous) break;
    frames.push(frame);
    endBytes += frame.sizeBytes;
    previous = frame.checksum;
  }
  const revision = frames.at(-1)?.revision ?? 0;
  for (let at = endBytes + SECTOR_BYTES; at < image.length; at += SECTOR_BYTES) {
    const later = frameAt(image, at);
    if (later !== null && later.revision > revision) throw new LogDamaged(endBytes);
  }
  return { frames, endBytes };
}
