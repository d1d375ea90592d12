// The recorded trials (tests/databases/results), and the fingerprint by which CI notices that a profile was edited.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { digestOf } from './verify/evidence.mjs';

const DATABASES = fileURLToPath(new URL('../src/operations/databases', import.meta.url));
const RESULTS = fileURLToPath(new URL('../tests/databases/results', import.meta.url));
/** Tests, and the parts that a short trial does not run. */
const EXCLUDED = /\.test\.ts$|(^|\/)(testing|backup|upgrade|accounts|restart|diagnosis)\//;

/** It covers only src/operations/databases/FOLDER. */
export const fingerprintOf = (folder) => digestOf(join(DATABASES, folder), EXCLUDED);

/** The results in tests/databases/results. */
export function recordedTrials() {
  const names = existsSync(RESULTS) ? readdirSync(RESULTS).sort() : [];
  return names.map((name) => JSON.parse(readFileSync(join(RESULTS, name), 'utf8')));
}
