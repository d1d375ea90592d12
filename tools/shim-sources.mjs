import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const SHIM_SOURCES = join(
  dirname(dirname(fileURLToPath(import.meta.url))),
  ...['src', 'node', 'runtimes', 'process', 'native'],
);

/** A hash of the shim's sources. The binaries embed it, so that a test can detect a stale binary. */
export function shimSourceHash() {
  const hash = createHash('sha256');
  for (const name of readdirSync(SHIM_SOURCES).sort())
    if (/\.[ch]$/.test(name)) hash.update(`${name}\0`).update(readFileSync(join(SHIM_SOURCES, name)));
  return hash.digest('hex').slice(0, 16);
}
