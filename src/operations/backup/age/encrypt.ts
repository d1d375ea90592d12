import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { piecesOf } from '../stores/pieces.ts';
import { bytesOf } from './keys.ts';
import { CHUNK, macOf, nonceOf, payloadKey, seal, wrappingKey } from './primitives.ts';

const base64 = (bytes: Buffer): string => bytes.toString('base64').replace(/=+$/, '');

function stanza(fileKey: Buffer, recipient: Buffer): string {
  const once = generateKeyPairSync('x25519');
  const share = bytesOf(once.publicKey);
  const key = wrappingKey(once.privateKey, recipient, share, recipient);
  return `-> X25519 ${base64(share)}\n${base64(seal(key, nonceOf(0, false), fileKey))}\n`;
}

/**
 * Encrypts a stream in the format of the `age` tool (https://age-encryption.org/v1). Each recipient can decrypt it with
 * their secret key.
 */
export async function* encrypt(content: AsyncIterable<Buffer>, recipients: readonly Buffer[]): AsyncGenerator<Buffer> {
  const fileKey = randomBytes(16);
  const nonce = randomBytes(16);
  const stanzas = recipients.map((recipient) => stanza(fileKey, recipient));
  const header = `age-encryption.org/v1\n${stanzas.join('')}---`;
  yield Buffer.concat([Buffer.from(`${header} ${base64(macOf(fileKey, header))}\n`), nonce]);
  const key = payloadKey(fileKey, nonce);
  let index = 0;
  for await (const { bytes, isLast } of piecesOf(content, () => CHUNK))
    yield seal(key, nonceOf(index++, isLast), bytes);
}
