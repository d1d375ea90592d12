// The ledger: the last run of each long suite.
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../prepare.mjs';
import { stateOf } from './decide.mjs';
import { fingerprintOfSource, previousRelease } from './evidence.mjs';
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

export const stateIn = (results, { name, covers }) =>
  stateOf(results[name], { source: fingerprintOfSource(covers), since: previousRelease() });

export function currentSuites(results = readResults()) {
  return SUITES.filter((each) => stateIn(results, each) === 'current').map(({ name }) => name);
}

export function lineOf(results, suite) {
  const { commit = '', date = '' } = results[suite.name] ?? {};
  const state = stateIn(results, suite);
  const missing = state === 'current' ? [] : (suite.needs ?? []).filter((each) => !process.env[each]);
  const remark = missing.map((each) => `needs ${each}`).join(', ');
  return [suite.name.padEnd(40), state.padEnd(10), date.slice(0, 10).padEnd(10), commit.padEnd(9), remark]
    .join(' ')
    .trimEnd();
}

/** A line for each suite that keeps a release from being built: one that it needs, or any that has failed. */
export function unproven(results = readResults()) {
  const isLacking = (suite) => {
    const state = stateIn(results, suite);
    return state === 'failed' || (suite.needed !== undefined && state !== 'current');
  };
  return SUITES.filter(isLacking).map((each) => lineOf(results, each));
}
