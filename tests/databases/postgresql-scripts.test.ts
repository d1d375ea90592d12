// PostgreSQL's scripts on one server, without a cluster.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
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
