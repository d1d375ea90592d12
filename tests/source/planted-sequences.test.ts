import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { root } from '../rig/paths.ts';
import { PLANTED, withBug } from '../sequences/planted.mjs';

it.for(Object.keys(PLANTED))('the planted bug %s still applies to the source', (id) => {
  for (const [file] of PLANTED[id].edits) {
    const path = join(root, 'src/operations', file);
    const text = readFileSync(path, 'utf8');
    expect(withBug(PLANTED[id], path, () => text)).not.toBe(text);
  }
});

it('the oracle of the search imports nothing', () => {
  expect(readFileSync(join(root, 'tests/sequences/oracle.ts'), 'utf8')).not.toMatch(/^import |import\(/m);
});
