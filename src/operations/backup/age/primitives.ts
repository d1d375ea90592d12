import { createCipheriv, createDecipheriv, createHmac, diffieHellman, hkdfSync, type KeyObject } from 'node:crypto';
import { publicKey } from './keys.ts';

const CIPHER = 'chacha20-poly1305';
export const TAG = 16;
const NONCE = 12;
/** The age format encrypts its payload in chunks of this many plaintext bytes. */
export const CHUNK = 64 * 1024;

export const derive = (key: Buffer, salt: Buffer, purpose: string): Buffer =>
  Buffer.from(hkdfSync('sha256', key, salt, purpose, 32));

export function seal(key: Buffer, nonce: Buffer, plain: Buffer): Buffer {
  const cipher = createCipheriv(CIPHER, key, nonce, { authTagLength: TAG });
  return Buffer.concat([cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
}

/** Decrypts the output of `seal`. Returns null if the data was modified or the key is wrong. */
export function unseal(key: Buffer, nonce: Buffer, sealed: Buffer): Buffer | null {
  if (sealed.length < TAG) return null;
  const decipher = createDecipheriv(CIPHER, key, nonce, { authTagLength: TAG });
  decipher.setAuthTag(sealed.subarray(-TAG));
  const plain = decipher.update(sealed.subarray(0, -TAG));
  try {
    decipher.final();
    return plain;
  } catch {
    return null;
  }
}

/** The nonce holds the chunk's number, and a flag for the last chunk. */
export function nonceOf(index: number, isLast: boolean): Buffer {
  const nonce = Buffer.alloc(NONCE);
  nonce.writeUIntBE(index, NONCE - 7, 6);
  nonce[NONCE - 1] = isLast ? 1 : 0;
  return nonce;
}

/**
 * Derives the key that encrypts the file key for one recipient. `share` is the sender's ephemeral public key. Each side
 * passes its own secret key as `secret` and the other side's public key as `other`, and both get the same result.
 */
export function wrappingKey(secret: KeyObject, other: Buffer, share: Buffer, recipient: Buffer): Buffer {
  const common = diffieHellman({ privateKey: secret, publicKey: publicKey(other) });
  return derive(common, Buffer.concat([share, recipient]), 'age-encryption.org/v1/X25519');
}

export const macOf = (fileKey: Buffer, header: string | Buffer): Buffer =>
  createHmac('sha256', derive(fileKey, Buffer.alloc(0), 'header'))
    .update(header)
    .digest();

export const payloadKey = (fileKey: Buffer, nonce: Buffer): Buffer => derive(fileKey, nonce, 'payload');
