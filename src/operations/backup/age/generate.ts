import { generateKeyPairSync } from 'node:crypto';
import { toBech32 } from './bech32.ts';
import { bytesOf } from './keys.ts';

/** The text of a key file with a new key, as `age-keygen` writes it. */
export function generateKeyText(): string {
  const { publicKey, privateKey } = generateKeyPairSync('x25519');
  const secret = Buffer.from(privateKey.export({ format: 'jwk' }).d!, 'base64url');
  return `# public key: ${toBech32('age', bytesOf(publicKey))}\n${toBech32('age-secret-key-', secret).toUpperCase()}\n`;
}
