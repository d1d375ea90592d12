import { spawnSync } from 'node:child_process';
import { appendFileSync, lstatSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { infoOf } from '../info.ts';
import COPIES from './copies.sh?raw' with { type: 'text' };
import { loadedDataOf } from './loaded-data.ts';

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

/** Debian's static BusyBox runs its own applets in place of the host's tools, as in an Alpine image. */
const SHELLS = [['sh'], ['busybox', 'sh']];
const SERVER = `folder=appendonlydir log=appendonly.aof
cli() { case $2 in commandstats) echo "cmdstat_$called:calls=1" ;; keyspace) echo db0:keys=200,expires=1 ;; *) echo "$reported" ;; esac; }
ask() { cli "$@"; }
[ -z "$lacks_od" ] || od() { return 127; }
field() { printf '%s\\n' "$2" | sed -n "s/^$1://p"; }
setting() { case $1 in dbfilename) echo dump.rdb ;; appendonly) echo "$logs" ;; *) echo noeviction ;; esac; }`;

describe.for(SHELLS)('with %s', ([program, ...words]) => {
  const isMissing = spawnSync(program, [...words, '-c', ':']).status !== 0;

  /** Makes the copy of a server's files. Returns a function that tells whether clients are why it now has fewer keys. */
  function keep(logs, image = {}) {
    const directory = mkdtempSync(join(home, 'data-'));
    const incr = join(directory, 'appendonlydir/appendonly.aof.1.incr.aof');
    mkdirSync(join(directory, 'appendonlydir'));
    writeFileSync(incr, COPIED.repeat(20));
    writeFileSync(join(directory, 'appendonlydir/appendonly.aof.manifest'), '');
    writeFileSync(join(directory, 'snapshot'), 'REDIS');
    symlinkSync('snapshot', join(directory, 'dump.rdb'));
    const run = (given, ...args) => {
      const env = { ...process.env, directory, logs, ...image, ...given };
      return spawnSync(program, [...words, '-c', `${SERVER}\n${COPIES}`, 'sh', ...args], { env, encoding: 'utf8' })
        .stdout;
    };
    const [copy] = run({}, 'keep-copy', 'copy').split('\n');
    expect(copy).toBe(join(directory, 'copy'));
    const blamesClients = (called, loaded = 0) => {
      const reported = `rdb_last_load_keys_loaded:${loaded}\nrdb_last_load_keys_expired:1\nevicted_keys:0`;
      return loadedDataOf(infoOf(run({ called, reported }, 'data-source', copy))).hasRemovalsByClients;
    };
    return { incr, copy, blamesClients };
  }

  it.skipIf(isMissing)('blames clients only for deletions from an append-only file that was loaded whole', () => {
    const { incr, blamesClients } = keep('yes');
    appendFileSync(incr, DEL);
    expect([blamesClients('del'), blamesClients('set')]).toEqual([true, false]);
    writeFileSync(incr, DEL.repeat(200));
    expect(blamesClients('del')).toBe(false);
    rmSync(incr);
    writeFileSync(incr, COPIED.repeat(20));
    expect(blamesClients('del')).toBe(false);
  });

  it.skipIf(isMissing)('does not blame clients if the end of the file cannot be read', () => {
    const { incr, blamesClients } = keep('yes', { lacks_od: 'yes' });
    writeFileSync(incr, DEL);
    expect(blamesClients('del')).toBe(false);
  });

  it.skipIf(isMissing)('blames clients only if a snapshot had as many keys as the copy', () => {
    const { copy, blamesClients } = keep('no');
    expect(lstatSync(join(copy, 'dump.rdb')).isFile()).toBe(true);
    expect([blamesClients('rpop', 199), blamesClients('rpop', 50), blamesClients('get', 199)]).toEqual([
      true,
      false,
      false,
    ]);
  });
});
