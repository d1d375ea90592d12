import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it, onTestFinished } from 'vitest';
import { saveArchive } from './commands.ts';
import { checkDatabases, copyDatabases, outcomeOfDatabases } from './sqlite.ts';

const WRITER = `import sqlite3, sys, time
db = sqlite3.connect(sys.argv[1], isolation_level=None, timeout=60)
db.executescript(f'''pragma journal_mode={sys.argv[2]}; pragma synchronous=off; pragma wal_autocheckpoint=20;
  create table t(id integer primary key, k, body); create index by_k on t(k);
  insert into t with recursive s(n) as (select 1 union all select n + 1 from s where n < 4000)
    select n, hex(randomblob(16)), randomblob(1000) from s''')
print(flush=True)
while True:
    db.execute('update t set k = hex(randomblob(16)) where id in (%s)' % ','.join(['abs(random()) % 4000'] * 8))
    time.sleep(0.001)`;
const NAME = 'a dir/[app] *.data';
/** Stalls in the middle of the database until the writer has changed it again. */
const UNPACK = `original=$1; shift
"$@" | { dd bs=64k count=30 iflag=fullblock status=none
  for _ in 1 2 3; do was=$(stat -c %y "$original"); while [ "$(stat -c %y "$original")" = "$was" ]; do :; done; done
  cat; } | tar -xC /volumes/copy`;

async function busyVolume(mode: string) {
  const home = mkdtempSync(join(tmpdir(), 'perdure-sqlite-'));
  for (const each of ['volumes/data/a dir', 'volumes/copy', 'mover']) mkdirSync(join(home, each), { recursive: true });
  writeFileSync(join(home, 'volumes/data/a dir/a other.data'), Buffer.alloc(512));
  const writer = spawn('python3', ['-c', WRITER, join(home, 'volumes/data', NAME), mode]);
  onTestFinished(async () => {
    if (writer.kill()) await once(writer, 'close');
    rmSync(home, { recursive: true });
  });
  await once(writer.stdout, 'data');
  const here = (words) => words.map((each) => each.replace(/\/(volumes|mover)\//g, `${home}$&`));
  const mover = { text: async ([program, ...args]) => (await promisify(execFile)(program, here(args))).stdout };
  const write = (_file, { command }) => mover.text(['sh', '-c', UNPACK, 'sh', `/volumes/data/${NAME}`, ...command]);
  return {
    copy: join(home, 'volumes/copy'),
    mover,
    writer,
    save: () => saveArchive(mover, 'data', 'data', write, 1),
    check: async () => outcomeOfDatabases(await checkDatabases(mover, 'copy')),
  };
}

const canRun = process.platform === 'linux' && spawnSync('python3', ['-c', 'import sqlite3']).status === 0;

describe.runIf(canRun)('a busy SQLite database', () => {
  it.for(['wal', 'delete'])('is saved intact in journal mode %s, and its writer carries on', async (mode) => {
    const { copy, mover, writer, save, check } = await busyVolume(mode);
    expect(await copyDatabases(mover, 'data')).toEqual([]);
    await save();
    expect(await check()).toEqual({ result: 'passed', detail: '1 database passed integrity_check' });
    expect(existsSync(join(copy, 'a dir/a other.data'))).toBe(true);
    expect(writer.exitCode).toBeNull();
  });

  it('is named if it cannot be copied, and damage fails the check', async () => {
    const { copy, mover, save, check } = await busyVolume('wal');
    expect(await copyDatabases(mover, 'data', 1000)).toMatchObject([{ path: NAME }]);
    await save();
    rmSync(join(copy, `${NAME}-wal`));
    writeFileSync(join(copy, NAME), readFileSync(join(copy, NAME)).fill(0, 2 ** 20, 2 ** 21));
    expect(await check()).toMatchObject({ result: 'failed' });
  });
});

it.runIf(canRun)('does not pass a volume with a file that the mover cannot read', async () => {
  const home = mkdtempSync(join(tmpdir(), 'perdure-sqlite-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  chmodSync(home, 0o755);
  const header = Buffer.alloc(512).fill('SQLite format 3', 0, 15);
  writeFileSync(join(home, 'open'), header);
  writeFileSync(join(home, 'closed'), header, { mode: 0 });
  const user = process.getuid() === 0 ? { uid: 65534 } : {};
  const text = async ([program, ...args]) =>
    (await promisify(execFile)(program, args.with(-2, home), { ...user, cwd: home })).stdout;
  expect(await checkDatabases({ text }, 'data', 'list')).toEqual(
    expect.arrayContaining([
      expect.objectContaining({ path: 'data/open', verdict: 'no-sqlite' }),
      { path: 'data/.', verdict: 'unknown', detail: expect.stringContaining('closed') },
    ]),
  );
});

it('does not pass a database that nothing could open', () => {
  const all = (['ok', 'no-sqlite'] as const).map((verdict) => ({ path: 'data/a', verdict, detail: '' }));
  expect(outcomeOfDatabases(all).result).toBe('unknown');
});
