// Three age keys that only tests use, in files with any choice of them.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const KEYS = [
  'AGE-SECRET-KEY-1NEWE0NH55LJWMML4N2X65F50XH6HN7CQFAMT9G3XMJ40KZJAK3ASS580N0',
  'AGE-SECRET-KEY-17V3P905YQR5206D2DGU0KUWLSHDUD420FRUX5VWLTX2PNHJYPXRQEQAFXF',
  'AGE-SECRET-KEY-16MNFDK6SFMUE7E6M98JUE55Q9QTSYQRE302D4K8XAAGGJAHCESMSWZT6GA',
];
let home: string | undefined;

export function keyFileWith(...indexes: number[]): string {
  if (home === undefined) process.on('exit', () => rmSync(home, { recursive: true, force: true }));
  home ??= mkdtempSync(join(tmpdir(), 'perdure-keys-'));
  const path = join(home, indexes.join('-'));
  writeFileSync(path, indexes.map((index) => KEYS[index]).join('\n'));
  return path;
}
