import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import COPIES from './copies.sh?raw' with { type: 'text' };

const home = mkdtempSync(join(tmpdir(), 'perdure-aof-'));
afterAll(() => rmSync(home, { recursive: true }));

const command = (...words) => `*${words.length}\r\n${words.map((each) => `$${each.length}\r\n${each}\r\n`).join('')}`;
const [SELECT, DEL, MULTI, EXEC] = [command('SELECT', '0'), command('DEL', 'k'), command('MULTI'), command('EXEC')];
const COPIED = SELECT + command('SET', 'k', 'first');
const LAST_WRITES = [
  '',
  DEL,
  MULTI + DEL + EXEC,
  ...['\0\xff\n\0', 'MULTI', 'SELECT 1', ''].map((value) => command('SET', 'k', value)),
];
const EVICTIONS = [SELECT + DEL, SELECT + MULTI + DEL + EXEC, MULTI + SELECT + DEL + EXEC];

/** Returns what is left of the file, or null if the script refuses to cut it. */
function cut(appended) {
  const file = join(home, 'aof');
  writeFileSync(file, COPIED + appended, 'latin1');
  const script = `setting() { :; }; directory=.\n${COPIES}\nuntil_the_stop "$1" ${COPIED.length}`;
  const { status, stdout } = spawnSync('sh', ['-c', script, 'sh', file], { encoding: 'latin1' });
  return status === 0 ? stdout : null;
}

it.for(LAST_WRITES)('cuts an append-only file just after the last writes before the stop (%#)', (last) => {
  for (const evictions of EVICTIONS) expect(cut(last + evictions)).toBe(COPIED + last);
});

it('does not cut it if the place of the stop is not certain', () => {
  for (const last of [command('SELECT', '1') + DEL, command('SET', 'k', 'SELECT')])
    expect(cut(last + SELECT + DEL)).toBeNull();
  expect(cut(DEL)).toBeNull();
});
