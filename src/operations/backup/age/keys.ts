import { createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { OperationError } from '../../base/context.ts';
import { fromBech32 } from './bech32.ts';

/** RFC 8410: what stands before the 32 bytes of a key. */
const PUBLIC = Buffer.from('302a300506032b656e032100', 'hex');
const PRIVATE = Buffer.from('302e020100300506032b656e04220420', 'hex');

export const publicKey = (bytes: Buffer): KeyObject =>
  createPublicKey({ key: Buffer.concat([PUBLIC, bytes]), format: 'der', type: 'spki' });
export const bytesOf = (key: KeyObject): Buffer =>
  (key.export({ format: 'der', type: 'spki' }) as Buffer).subarray(PUBLIC.length);

export interface Identity {
  readonly secret: KeyObject;
  readonly recipient: Buffer;
}

export interface Keys {
  /** Who can read what is encrypted from now on. */
  readonly recipients: readonly Buffer[];
  /** What reads; none in a file of public keys. */
  readonly identities: readonly Identity[];
}

export function readKeys(file: string): Keys {
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch (error) {
    throw new OperationError(`the key file cannot be read: ${(error as Error).message}`);
  }
  return parseKeys(text, file);
}

/** A file of `age-keygen`, or public keys, one a line. @throws OperationError that says what the file lacks, and nothing of a key */
export function parseKeys(text: string, file: string): Keys {
  const recipients: Buffer[] = [];
  const identities: Identity[] = [];
  for (const [index, line] of text.split(/\r?\n/).entries()) {
    const written = line.trim();
    if (written === '' || written.startsWith('#')) continue;
    const { kind, bytes } = fromBech32(written) ?? {};
    if (bytes?.length !== 32 || (kind !== 'age' && kind !== 'age-secret-key-'))
      throw new OperationError(
        `${file}, line ${index + 1}: expected AGE-SECRET-KEY-1… or age1…, as "age-keygen" makes them; other kinds of keys are not known here`,
      );
    if (kind === 'age') {
      recipients.push(bytes);
      continue;
    }
    const secret = createPrivateKey({ key: Buffer.concat([PRIVATE, bytes]), format: 'der', type: 'pkcs8' });
    const recipient = bytesOf(createPublicKey(secret));
    identities.push({ secret, recipient });
    recipients.push(recipient);
  }
  if (recipients.length === 0) throw new OperationError(`${file} has no key: make one with "age-keygen -o ${file}"`);
  return { recipients, identities };
}
