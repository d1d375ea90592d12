// PostgreSQL's scripts on one server, without a cluster.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { postgresql } from './values/postgresql.ts';
import { Server } from './values/server.ts';

const PATIENT = { timeout: 60_000 };
const { commands } = postgresql;

describe.skipIf(postgresql.programs().includes(null))('PostgreSQL', () => {
  let server: Server;
  beforeAll(async () => {
    server = await Server.create(postgresql);
    await server.initialize();
  });
  afterAll(() => server?.remove());

  describe('with an index on a function that calls another without its schema', () => {
    const amcheck = () => String(server.run(commands.checks.find(({ name }) => name === 'amcheck').command));
    beforeEach(() => {
      server.ask(`create schema app; create schema "Util"; set search_path = app, "Util";
        create function "Util".folded(text) returns text immutable language sql as 'select lower($1)';
        create function key(text) returns text immutable language sql as 'select folded($1)';
        create table people as select 'Name ' || generate_series(1, 100) as name; create index on people (key(name))`);
      return () => server.ask('drop schema app, "Util" cascade');
    });

    it('counts and checks the table', () => {
      server.ask('create table app.plain as select 1 n; create index on app.plain (abs(n))');
      expect(server.count().filter(({ name }) => name.includes('.app.'))).toMatchObject([
        { count: 100, checksum: expect.any(String) },
        { count: 1 },
      ]);
      expect(amcheck()).toMatch(/^detail\t\d{3,} B-tree indexes and \d{3,} tables.*\n$/);
    });

    it('finds corruption in that index', () => {
      server.ask(`create or replace function "Util".folded(text) returns text immutable return upper($1)`);
      expect(amcheck).toThrow(/people_key_idx .* is corrupt: .*lacks matching index tuple/);
    });

    it('reports an error of the function as unchecked', () => {
      server.ask(`create or replace function "Util".folded(text) returns text immutable return current_setting('a.b')`);
      expect(amcheck()).toMatch(/^unchecked\tpostgres.app.people_key_idx .*"a.b"/m);
    });
  });

  it.for([
    ['a stream', commands.save],
    ['files', commands.files.hold],
  ] as const)('releases the WAL of a stalled backup of %s before the volume is full', async ([name, command]) => {
    // The backup sees a volume with 1 MiB free.
    const bin = `${server.folder}/${name}`;
    mkdirSync(bin);
    const { env } = server.options;
    const stat = `#!/bin/sh\nif [ "$1" = -f ]; then echo '256 * 4096'; else PATH='${env.PATH}' exec stat "$@"; fi\n`;
    writeFileSync(`${bin}/stat`, stat, { mode: 0o755 });
    const backup = spawn(command[0], command.slice(1), {
      ...server.options,
      env: { ...env, PATH: `${bin}:${env.PATH}` },
    });
    const ended = Promise.all([text(backup.stderr), once(backup, 'exit')]);
    const finish = () => {
      backup.stdin.end();
      backup.stdout.resume();
      return ended;
    };
    onTestFinished(async () => void (await finish()));
    const slots = () => server.ask('select count(*) from pg_replication_slots').trim();
    await expect.poll(slots, PATIENT).toBe('1');
    const write = () => server.ask("select pg_logical_emit_message(true, '', ''); select pg_switch_wal()");
    await expect.poll(() => write() && slots(), { ...PATIENT, interval: 500 }).toBe('0');
    expect((await finish())[0]).toContain('released its WAL');
  });
});
