import { expect, it } from 'vitest';
import { restartOf } from '../day-two.ts';

const [redis, mariadb, postgresql] = ['redis', 'mariadb', 'postgresql'].map((name) => restartOf(name).settings);

it('notes settings that Redis has only in memory', async () => {
  const notes = async (name) => (await redis.judge(`cmdstat_${name}:calls=1`, 'r-0')).notes.length;
  expect([await notes('acl|setuser'), await notes('config|get')]).toEqual([1, 0]);
});

it('objects to dropping a Redis user that no manifest declares', async () => {
  const printed = ['default', 'app', 'by-flag', 'by-file'].map((user) => `unsaved ${user}\n`).join('');
  const declared = async () => '{"labels":{"app":"db"},"args":["--user","by-flag"]}\nuser by-file on';
  expect((await redis.judge(printed, 'r-0', declared)).dangers).toEqual([
    'a restart of r-0 drops the user app, which its configuration lacks',
  ]);
});

it('objects to loading an append-only file that was cut short', async () => {
  expect((await redis.judge('short\ncmdstat_get:calls=1', 'r-0')).dangers).toEqual([
    expect.stringContaining('BGREWRITEAOF'),
  ]);
});

it('objects to dropping a replication filter, and notes other global variables', () => {
  expect(mariadb.judge('read_only\nevent_scheduler\nreplicate_ignore_table\n', 'm-0')).toEqual({
    dangers: [expect.stringContaining('for replicate_ignore_table,')],
    notes: [expect.stringContaining('for event_scheduler,')],
  });
});

it("reports PostgreSQL's pending settings apart from its other obstacles", async () => {
  expect((await postgresql.judge('port\n!would start in recovery\n', 'p-0')).dangers).toEqual([
    'p-0 would start in recovery',
    'a restart of p-0 applies untried changes to port; see pg_file_settings',
  ]);
});

it.each([
  [{ fsGroup: 999 }, 1],
  [{ fsGroup: 999, fsGroupChangePolicy: 'OnRootMismatch' }, 0],
  [{}, 0],
])("judges a new private key in PostgreSQL's data directory under %j", async (securityContext, count) => {
  const { dangers } = await postgresql.judge('?key\n', 'db-0', async () => JSON.stringify({ securityContext }));
  expect(dangers).toHaveLength(count);
});
