import { createHash } from 'node:crypto';
import { inflateSync } from 'node:zlib';
import * as vectors from 'cctv-age';
import { describe, expect, it } from 'vitest';
import { decrypt } from './decrypt.ts';
import { encrypt } from './encrypt.ts';
import { parseKeys } from './keys.ts';

const KEY = 'AGE-SECRET-KEY-1EGTZVFFV20835NWYV6270LXYVK2VKNX2MMDKWYKLMGR48UAWX40Q2P2LM0';

/** In chunks that end anywhere. */
async function* inPieces(bytes: Buffer, size = 1000) {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}
async function all(content: AsyncIterable<Buffer>) {
  const chunks: Buffer[] = [];
  let error = 'success';
  try {
    for await (const chunk of content) chunks.push(chunk);
  } catch (caught) {
    error = (caught as Error).message;
  }
  return { bytes: Buffer.concat(chunks), error };
}

const SAID: Readonly<Record<string, string>> = {
  success: 'success',
  'no match': 'it was encrypted for another key',
  'HMAC failure': 'its header was changed',
  'header failure': 'its header is damaged',
  'payload failure': 'it is damaged',
};
const cases = Object.entries(vectors as unknown as Record<string, Uint8Array>).map(([name, vector]) => {
  const file = Buffer.from(vector);
  const end = file.indexOf('\n\n');
  const fields = file
    .subarray(0, end)
    .toString()
    .split('\n')
    .map((line) => line.split(': ') as [string, string]);
  return { name, fields: new Map(fields), body: file.subarray(end + 2) };
});
// Neither passwords, nor the text form, nor keys of other kinds.
const known = cases.filter(
  ({ fields }) =>
    fields.get('identity')?.startsWith('AGE-SECRET-KEY-1') && !fields.has('passphrase') && !fields.has('armored'),
);

describe('the format of age', () => {
  it.for(known)('$name', async ({ fields, body }) => {
    const file = fields.get('compressed') === 'zlib' ? inflateSync(body) : body;
    const { identities } = parseKeys(fields.get('identity')!, 'key');
    const { bytes, error } = await all(decrypt(inPieces(file, 70_001), identities));
    expect(error).toBe(SAID[fields.get('expect')!]);
    if (error === 'success') expect(createHash('sha256').update(bytes).digest('hex')).toBe(fields.get('payload'));
  });

  it('is read by each key it was written for, and by no other', async () => {
    const [own, others] = [
      parseKeys(KEY, 'key'),
      parseKeys(known.find(({ fields }) => fields.get('identity') !== KEY)!.fields.get('identity')!, 'key'),
    ];
    for (const size of [0, 1, 64 * 1024, 200_000]) {
      const plain = Buffer.alloc(size, 'plain');
      const { bytes: file } = await all(encrypt(inPieces(plain), own.recipients));
      expect((await all(decrypt(inPieces(file), own.identities))).bytes.equals(plain)).toBe(true);
      expect((await all(decrypt(inPieces(file), others.identities))).error).toBe(SAID['no match']);
    }
  });
});
