import { timingSafeEqual } from 'node:crypto';
import { piecesOf } from '../stores/pieces.ts';
import type { Identity } from './keys.ts';
import { CHUNK, macOf, nonceOf, payloadKey, TAG, unseal, wrappingKey } from './primitives.ts';

const MOST_HEADER = 64 * 1024;
const NONCE = 16;
const INTRO = 'age-encryption.org/v1\n';
/**
 * Matches a stanza: one recipient's entry in the header. The first line is `->` followed by arguments. The rest is the
 * encrypted file key in base64, wrapped at 64 characters. The last line is always shorter than that.
 */
const STANZA = /-> ([!-~]+(?: [!-~]+)*)\n((?:[\w+/]{64}\n)*[\w+/]{0,63})\n/y;

export class WrongKey extends Error {}

const damagedHeader = (): Error => new Error('its header is damaged');

interface Stanza {
  readonly words: readonly string[];
  readonly body: Buffer;
}

interface Header {
  readonly stanzas: readonly Stanza[];
  /** The input of the header's MAC. */
  readonly text: string;
  readonly mac: Buffer;
}

/** Decodes unpadded base64. Returns null for a non-canonical encoding, because the age format forbids those. */
function fromBase64(base64: string): Buffer | null {
  const found = Buffer.from(base64, 'base64');
  return found.toString('base64').replace(/=+$/, '') === base64 ? found : null;
}

function parseHeader(text: string): Header | null {
  if (!text.startsWith(INTRO)) return null;
  const stanzas: Stanza[] = [];
  STANZA.lastIndex = INTRO.length;
  let end = INTRO.length;
  for (let match = STANZA.exec(text); match !== null; match = STANZA.exec(text)) {
    const body = fromBase64((match[2] ?? '').replaceAll('\n', ''));
    if (body === null) return null;
    stanzas.push({ words: (match[1] ?? '').split(' '), body });
    end = STANZA.lastIndex;
  }
  const mac = fromBase64(/^--- ([\w+/]{43})\n$/.exec(text.slice(end))?.[1] ?? '');
  return mac?.length === 32 ? { stanzas, text: text.slice(0, end + 3), mac } : null;
}

/** Unwraps the file key from a stanza. Returns null if the stanza is for another identity. */
function fileKeyFor({ words: [type, share = '', ...more], body }: Stanza, identity: Identity): Buffer | null {
  if (type !== 'X25519') return null;
  const bytes = fromBase64(share);
  if (bytes?.length !== 32 || more.length > 0 || body.length !== 16 + TAG) throw damagedHeader();
  let key: Buffer;
  try {
    key = wrappingKey(identity.secret, bytes, bytes, identity.recipient);
  } catch {
    // The key exchange fails if `share`, the sender's ephemeral public key, is a low-order point. Such a point would
    // give every recipient the same key.
    throw damagedHeader();
  }
  return unseal(key, nonceOf(0, false), body);
}

/** Splits a file into its header (including the nonce that follows) and its payload. */
async function split(content: AsyncIterable<Buffer>): Promise<readonly [Buffer, AsyncIterable<Buffer>]> {
  const chunks = content[Symbol.asyncIterator]();
  let head = Buffer.alloc(0);
  for (;;) {
    const { value, done } = await chunks.next();
    if (done) return [head, Object.assign(chunks, { [Symbol.asyncIterator]: () => chunks })];
    head = Buffer.concat([head, value]);
    const last = head.indexOf('\n--- ');
    const end = last < 0 ? -1 : head.indexOf('\n', last + 1) + 1 + NONCE;
    if (end > NONCE && head.length >= end) {
      const rest = head.subarray(end);
      return [
        head.subarray(0, end),
        (async function* () {
          yield rest;
          yield* { [Symbol.asyncIterator]: () => chunks };
        })(),
      ];
    }
    if (head.length > MOST_HEADER) {
      await chunks.return?.();
      return [head, (async function* () {})()];
    }
  }
}

/** Returns the key that decrypts only the file with this header. */
export function payloadKeyOf(head: Buffer, identities: readonly Identity[]): Buffer {
  const header = parseHeader(head.subarray(0, -NONCE).toString('latin1'));
  if (header === null) throw damagedHeader();
  const fileKey = header.stanzas
    .flatMap((stanza) => identities.map((identity) => fileKeyFor(stanza, identity)))
    .find((key) => key !== null);
  if (fileKey === undefined) throw new WrongKey('it was encrypted for another key');
  if (!timingSafeEqual(macOf(fileKey, header.text), header.mac)) throw new Error('its header was changed');
  return payloadKey(fileKey, head.subarray(-NONCE));
}

/**
 * Decrypts the output of `encrypt` or the `age` tool. Each chunk is authenticated before it is yielded.
 * @throws Error if no key matches, or the data was modified
 */
export const decrypt = (content: AsyncIterable<Buffer>, identities: readonly Identity[]): AsyncGenerator<Buffer> =>
  decryptWith(content, async (head) => payloadKeyOf(head, identities));

/** Like `decrypt`, for a process that must not have the secret keys. */
export async function* decryptWith(
  content: AsyncIterable<Buffer>,
  keyOf: (head: Buffer) => Promise<Buffer>,
): AsyncGenerator<Buffer> {
  const [head, rest] = await split(content);
  const key = await keyOf(head);
  let index = 0;
  for await (const { bytes, isLast } of piecesOf(rest, () => CHUNK + TAG)) {
    const plain = unseal(key, nonceOf(index, isLast), bytes);
    // The last chunk may be empty only if it is the only one.
    if (plain === null || (plain.length === 0 && index > 0)) throw new Error('it is damaged');
    index++;
    yield plain;
  }
}
