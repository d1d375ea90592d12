// With PERDURE_COUNT_FAILURES=1 and --testTimeout=0, runs every mutation through all histories, and prints how many catch it.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { build, type Plugin } from 'esbuild';
import { expect, it } from 'vitest';
import { decideRetention } from '../../src/operations/backup/retention/decide.ts';
import { History } from './history.ts';
import { violationsOf } from './oracle.ts';

const HISTORIES = 10_000;
const COUNTS = process.env.PERDURE_COUNT_FAILURES !== undefined;

it(`retention loses nothing in ${HISTORIES} histories`, { timeout: 300_000 }, () => {
  let [runs, deletions] = [0, 0];
  for (let seed = 1; seed <= HISTORIES; seed++)
    for (const run of new History(seed).runs(decideRetention)) {
      const violations = violationsOf(run);
      if (violations.length > 0) expect.fail(`seed ${seed}, after ${run.taken.name}: ${violations.join('; ')}`);
      runs++;
      deletions += run.deleted.size;
    }
  if (COUNTS) console.log({ runs, deletions });
  expect(deletions).toBeGreaterThan(HISTORIES);
});

/** The decision, compiled in memory with one edit to its source. */
async function mutated(from: string, to: string) {
  let edits = 0;
  const plugin: Plugin = {
    name: 'mutation',
    setup: ({ onLoad }) =>
      onLoad({ filter: /retention\/(decide|change)\.ts$/ }, ({ path }) => {
        const pieces = readFileSync(path, 'utf8').split(from);
        edits += pieces.length - 1;
        return { contents: pieces.join(to), loader: 'ts' };
      }),
  };
  const { outputFiles } = await build({
    entryPoints: [join(import.meta.dirname, '../../src/operations/backup/retention/decide.ts')],
    ...{ bundle: true, write: false, platform: 'node', format: 'cjs', packages: 'external', plugins: [plugin] },
  });
  expect(edits, `occurrences of "${from}"`).toBe(1);
  const module = { exports: {} as Record<string, unknown> };
  new Function('module', 'require', outputFiles[0].text)(module, createRequire(import.meta.url));
  return module.exports.decideRetention;
}

const NEWEST = 'the newest good copy of all data stays';

it.each([
  ["ignores the database's identity", 'identityChange(newer, older) ??', '', NEWEST],
  ['ignores the UIDs of claims', 'claimChange(newer, older, before.claim) ??', '', NEWEST],
  ['knows an application only by its name', 'if (own.length === 0) return otherWorkload(older)', '', NEWEST],
  ['counts a backup that lacks a claim', 'return lacks(what)', 'return', NEWEST],
  ['counts a backup that shrank', '!hasHalved(now, before)', 'now > 0 || before === 0', NEWEST],
  ['counts a damaged backup', 'isWhole && hasPassed(backup)', 'hasPassed(backup)', 'a verified copy stays'],
  [
    'judges the new backup by its date',
    'const { backups, accepted, withoutLog } = judge(facts, rules);',
    `const [taken, ...others] = [facts.taken, ...facts.others].sort((a, b) => timeOf(b) - timeOf(a));
     const { backups, accepted, withoutLog } = judge({ ...facts, taken, others }, rules);`,
    'the new backup stays',
  ],
  ['trusts a clock that is ahead', 'Math.min(timeOf(taken), second)', 'timeOf(taken)', 'the period is kept'],
  ['trusts an incomplete listing', 'listingError !== undefined', 'false', NEWEST],
  ['ignores a running restore', 'expiresAt > agreedTime(facts) &&', 'false &&', 'nothing goes during a restore'],
  [
    'drops the log from before a change',
    "['Outdated', 'LastVerified'",
    "['Changed', 'Outdated', 'LastVerified'",
    'the log of the newest copy stays',
  ],
  ['accepts more than the user named', 'accepted.some(isReplacedBy)', 'accepted.length > 0', NEWEST],
  ['ignores owners', 'if (!isOwn(older))', 'if (false)', "other owners' backups stay"],
  ["drops another owner's log", 'owner !== undefined && !keepsLog', 'true', 'the log of the newest copy stays'],
  ['deletes nothing', 'successors.length < keep', 'true', 'surplus copies go'],
])('catches retention that %s', async (fault, from, to, rule) => {
  const decide = await mutated(from, to);
  const isCaught = (seed: number): boolean => {
    for (const run of new History(seed).runs(decide)) if (violationsOf(run).includes(rule)) return true;
    return false;
  };
  const seeds = Array.from({ length: HISTORIES }, (_, index) => index + 1);
  if (COUNTS) console.log(`${fault}: ${seeds.filter(isCaught).length}`);
  expect(seeds.some(isCaught)).toBe(true);
});
