// The last run of each long suite.
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../prepare.mjs';
import { counts, stateOf } from './decide.mjs';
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
  const { commit = '', date = '', unaffected } = results[suite.name] ?? {};
  const state = stateIn(results, suite);
  const missing = counts(state) ? [] : (suite.needs ?? []).filter((each) => !process.env[each]);
  const remark = state === 'unaffected' ? unaffected.reason : missing.map((each) => `needs ${each}`).join(', ');
  return [suite.name.padEnd(40), state.padEnd(10), date.slice(0, 10).padEnd(10), commit.padEnd(9), remark]
    .join(' ')
    .trimEnd();
}

/** A line for each suite that has not passed on this source. */
export function unproven(results = readResults()) {
  return SUITES.filter((each) => !counts(stateIn(results, each))).map((each) => lineOf(results, each));
}
