import type { Answer, Packet, Question } from 'dns-packet';

/** dns-packet exports these encoders for message parts, but omits them from its type declarations. */
export interface Parts {
  /** Encodes a record's RDATA with its length prefix. */
  record(type: string): { encode(data: unknown): Buffer };
  readonly question: { encode(question: Question, into: Buffer): unknown; encodingLength(question: Question): number };
  readonly answer: { encode(answer: Answer): Buffer };
}

const TRUNCATED = 1 << 9;
const RESPONSE = 1 << 15;
const IN = 1;
const HEADER = 12;
const OPT_BYTES = 11;
/** The highest message offset that a name compression pointer can refer to. The pointer's offset field has 14 bits. */
const LAST_POINTER = 0x3fff;
/** The largest message that the TCP length prefix can describe. */
const LONGEST = 65_535;
const TYPES: Readonly<Record<string, number>> = {
  A: 1,
  NS: 2,
  CNAME: 5,
  SOA: 6,
  PTR: 12,
  TXT: 16,
  AAAA: 28,
  SRV: 33,
};

/** A message being built, with the offsets of its names for name compression (RFC 1035, 4.1.4). */
class Message {
  readonly #limit: number;
  readonly #codec: Parts;
  readonly #parts: Buffer[] = [];
  readonly #names = new Map<string, number>();
  #length = HEADER;

  constructor(codec: Parts, limit: number) {
    this.#codec = codec;
    this.#limit = limit;
  }

  /** Appends the bytes if they fit. Otherwise returns false and changes nothing. */
  #add(bytes: Buffer): boolean {
    if (this.#length + bytes.length > this.#limit) return false;
    this.#parts.push(bytes);
    this.#length += bytes.length;
    return true;
  }

  question(question: Question): void {
    const bytes = Buffer.alloc(this.#codec.question.encodingLength(question));
    this.#codec.question.encode(question, bytes);
    const at = this.#length;
    if (this.#add(bytes)) this.#remember(question.name, at);
  }

  record(answer: Answer): boolean {
    const { name, type, data, ttl = 0 } = answer as { name: string; type: string; data: unknown; ttl?: number };
    const owner = this.#name(name);
    const head = Buffer.alloc(8);
    head.writeUInt16BE(TYPES[type] ?? 0, 0);
    head.writeUInt16BE(IN, 2);
    head.writeUInt32BE(ttl, 4);
    const at = this.#length;
    // Do not compress names inside the record's data. RFC 2782 forbids compressing the target of an SRV record.
    if (!this.#add(Buffer.concat([owner, head, this.#codec.record(type).encode(data)]))) return false;
    this.#remember(name, at);
    // Remember where the SRV target's name is, so that the address records that follow can point to it. The name comes
    // after the length, priority, weight and port.
    if (type === 'SRV') this.#remember((data as { target: string }).target, at + owner.length + head.length + 8);
    return true;
  }

  bytes(header: Buffer): Buffer {
    return Buffer.concat([header, ...this.#parts], this.#length);
  }

  #name(name: string): Buffer {
    const labels = name.split('.').filter((label) => label !== '');
    const parts: Buffer[] = [];
    for (const [i, label] of labels.entries()) {
      const known = this.#names.get(labels.slice(i).join('.'));
      if (known !== undefined) return Buffer.concat([...parts, Buffer.from([0xc0 | (known >> 8), known & 0xff])]);
      const text = Buffer.from(label);
      parts.push(Buffer.from([text.length]), text);
    }
    return Buffer.concat([...parts, Buffer.from([0])]);
  }

  #remember(name: string, at: number): void {
    const labels = name.split('.').filter((label) => label !== '');
    let offset = at;
    for (const [i, label] of labels.entries()) {
      const rest = labels.slice(i).join('.');
      // Stop at the first suffix of the name that is already recorded. In a compressed name, that suffix was written as
      // a pointer, so its labels are not at this offset. An SRV target is written in full, but needs no second entry.
      if (offset > LAST_POINTER || this.#names.has(rest)) return;
      this.#names.set(rest, offset);
      offset += Buffer.byteLength(label) + 1;
    }
  }
}

/**
 * Encodes a reply of at most `limit` bytes with as many answers as fit. The TC flag is set only if answers were
 * dropped. Authority and additional records are dropped silently (RFC 2181, 9).
 */
export function encodeReply(codec: Parts, packet: Packet, limit: number): Buffer {
  const extended = (packet.additionals ?? []).find(({ type }) => type === 'OPT');
  const message = new Message(codec, Math.min(limit, LONGEST) - (extended === undefined ? 0 : OPT_BYTES));
  for (const question of packet.questions ?? []) message.question(question);
  const fill = (records: readonly Answer[]): number => {
    const missing = records.findIndex((record) => !message.record(record));
    return missing < 0 ? records.length : missing;
  };
  const { answers = [], authorities = [], additionals = [] } = packet;
  const counts = [fill(answers), 0, 0];
  const whole = counts[0] === answers.length;
  if (whole) {
    counts[1] = fill(authorities);
    counts[2] = fill(additionals.filter((record) => record !== extended));
  }
  const header = Buffer.alloc(HEADER);
  header.writeUInt16BE(packet.id ?? 0, 0);
  header.writeUInt16BE(RESPONSE | (packet.flags ?? 0) | (whole ? 0 : TRUNCATED), 2);
  header.writeUInt16BE((packet.questions ?? []).length, 4);
  for (const [i, count] of counts.entries()) header.writeUInt16BE(count, 6 + 2 * i);
  if (extended === undefined) return message.bytes(header);
  header.writeUInt16BE(counts[2]! + 1, 10);
  return Buffer.concat([message.bytes(header), codec.answer.encode(extended)]);
}
