// The last run of each long suite.
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../prepare.mjs';
import { stateOf } from './decide.mjs';
import { fingerprintOfSource } from './evidence.mjs';
import { SUITES } from './suites.mjs';

const FILE = join(root, 'tests/verified.json');

export const readResults = () => JSON.parse(readFileSync(FILE, 'utf8'));

/** Each suite has one line, so that Git can merge the results of two hosts. */
export function recordResult(name, result) {
  const all = { ...readResults(), [name]: result };
  const names = SUITES.map((each) => each.name).filter((each) => each in all);
  const lines = names.sort().map((each) => `  "${each}": ${JSON.stringify(all[each])}`);
  writeFileSync(`${FILE}.new`, `{\n${lines.join(',\n')}\n}\n`);
  renameSync(`${FILE}.new`, FILE);
}

export const stateIn = (results, { name, covers }) => stateOf(results[name], fingerprintOfSource(covers));

export function lineOf(results, suite) {
  const { commit = '', date = '' } = results[suite.name] ?? {};
  return `${suite.name.padEnd(40)} ${stateIn(results, suite).padEnd(10)} ${date.slice(0, 10)} ${commit}`.trimEnd();
}

/** A line for each suite that has not passed on this source. */
export function unproven(results = readResults()) {
  return SUITES.filter((each) => stateIn(results, each) !== 'current').map((each) => lineOf(results, each));
}
