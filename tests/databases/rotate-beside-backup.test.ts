// A backup uses the replication protocol, but is no replica that a new password would lock out.
import { spawn } from 'node:child_process';
import { expect, it, onTestFinished } from 'vitest';
import { parseReport } from '../../src/operations/accounts/reports.ts';
import { runScripts } from '../../src/operations/accounts/script.ts';
import { postgresqlAccounts } from '../../src/operations/databases/postgresql/accounts/index.ts';
import { redisAccounts } from '../../src/operations/databases/redis/accounts/index.ts';
import { has } from '../rig/process.ts';
import { until } from '../rig/waiting.ts';
import { postgresql } from './values/postgresql.ts';
import { Server } from './values/server.ts';

async function started(subject): Promise<Server> {
  const server = await Server.create(subject);
  onTestFinished(() => server.remove());
  await server.initialize();
  return server;
}

function connect({ options }: Server, line: string): void {
  const client = spawn('sh', ['-c', `exec ${line}`], { ...options, stdio: 'ignore' });
  onTestFinished(() => void client.kill());
}

async function inspect(server: Server, driver, user: string) {
  const session = { exec: async (_, command, { input }) => String(server.run(command, {}, input)) };
  const peer = { name: 'db-0', pod: { status: { podIP: '127.0.0.1' } } };
  const request = { user, isAdmin: true, old: 'old', new: 'new' };
  return parseReport(await runScripts(session, peer, driver, request, ['inspect']));
}

it.skipIf(!has('redis-server'))('tells a backup of Redis from a replica', async () => {
  const server = await started({
    programs: () => [],
    env: () => ({ REDISCLI_AUTH: 'old' }),
    ping: 'PING\n',
    shell: {
      serve: 'redis-server --requirepass old --repl-diskless-sync-delay 600 --bind 127.0.0.1 --port $PERDURE_PORT',
      client: 'redis-cli -p $PERDURE_PORT | grep .',
    },
  });
  const untilConnected = (count: number) =>
    until(`${count} are connected`, () => server.ask('INFO\n').includes(`connected_slaves:${count}`));
  connect(server, 'redis-cli -p $PERDURE_PORT --rdb -');
  await untilConnected(1);
  expect((await inspect(server, redisAccounts, 'default')).replicas).toBe(0);
  connect(
    server,
    `redis-server --bind 127.0.0.1 --port ${server.ports[1]} --masterauth old --replicaof 127.0.0.1 $PERDURE_PORT`,
  );
  await untilConnected(2);
  expect((await inspect(server, redisAccounts, 'default')).replicas).toBe(1);
});

it.skipIf(postgresql.programs().includes(null))('tells a backup of PostgreSQL from a standby', async () => {
  const server = await started(postgresql);
  const untilConnected = (count: number) =>
    until(`${count} are connected`, () => Number(server.ask('select count(*) from pg_stat_replication')) === count);
  connect(server, 'pg_basebackup --pgdata=- --format=tar --wal-method=fetch --checkpoint=fast --max-rate=32k');
  await untilConnected(1);
  expect((await inspect(server, postgresqlAccounts, 'postgres')).obstacles).toEqual([]);
  connect(server, 'pg_receivewal --directory "$HOME"');
  await untilConnected(2);
  expect((await inspect(server, postgresqlAccounts, 'postgres')).obstacles).toHaveLength(1);
});
