import fc from 'fast-check';
import { expect, it } from 'vitest';
import { readObjects } from '../../client/manifests/index.ts';
import { formatDocuments, parseDocuments, readText } from './documents.ts';

const ODD = [
  ...['yes', 'no', 'on', 'off', 'y', 'N', '1_000', '0777', '0o7', '0x1F', '1e3', '12:30:45', '2026-01-15', '.inf'],
  ...[
    '~',
    'null',
    '',
    ' ',
    '\n',
    ' \n',
    '\t',
    '<<',
    '=',
    '---',
    '...',
    '\n---\n',
    'a\r\nb',
    '\u0085',
    '\u2028',
    '__proto__',
  ],
];
const configMap = (entries: [string, string][]) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'settings' },
  data: Object.fromEntries(entries),
});

it('writes any string so that restore and kubectl read it back', async () => {
  const text = fc.oneof(
    fc.constantFrom(...ODD),
    fc.string({ unit: 'binary' }),
    fc.array(fc.constantFrom(...ODD)).map((parts) => parts.join('')),
  );
  await fc.assert(
    fc.asyncProperty(fc.array(fc.tuple(text, text)), async (entries) => {
      const objects = [configMap(entries), configMap([])];
      const written = formatDocuments(objects);
      expect(parseDocuments(written)).toEqual(objects);
      expect((await readObjects(written, 'backup')).map(({ object }) => object)).toEqual(objects);
    }),
    { seed: 28, numRuns: 300 },
  );
});

it('reads the bare words of format 1 as strings', () => {
  const [object] = parseDocuments('kind: ConfigMap\nmetadata: {name: a}\ndata:\n  on: yes\n  size: 1_000\n');
  expect(object!.data).toEqual({ on: 'yes', size: '1_000' });
});

it('refuses what is not an object', () => {
  expect(() => parseDocuments('kind: A\nmetadata: {}\n---\n- 1\n')).toThrow('document 2 is not a Kubernetes object');
  expect(() => parseDocuments('a: "1')).toThrow('document 1');
});

// A quadratic check for duplicates would take longer than this test may.
it('finds a duplicate among many keys', () => {
  const keys = Array.from({ length: 150_000 }, (_, index) => `k${index}: v\n`).join('');
  expect(() => parseDocuments(`kind: Backup\nmetadata: {}\n${keys}k7: w\n`)).toThrow('the key k7 appears twice');
});

it('stops reading a file at the size limit', async () => {
  async function* endless() {
    for (;;) yield Buffer.alloc(2 ** 20);
  }
  await expect(readText(endless())).rejects.toThrow('limit of 64 MiB');
});
