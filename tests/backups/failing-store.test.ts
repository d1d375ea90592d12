// Databases on small volumes take writes while their backup's store fails. Where the backup stalls, the load would fail
// if the backup kept its log, lock or fork.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasPostgres } from '../rig/backups/postgres.ts';
import { canRun, claimTemplate, leftovers, S3_KEYS, Site, statefulSet } from '../rig/backups/site.ts';
import { startCli } from '../rig/cli.ts';
import { noLoopDevices } from '../rig/host/loop-devices.ts';
import { has } from '../rig/process.ts';
import { failingS3 } from '../rig/servers/failing-s3.ts';
import { eventually } from '../rig/waiting.ts';

const psql = (...queries: string[]) => `psql -U postgres -qAt -v ON_ERROR_STOP=1 -c "${queries.join('" -c "')}"`;
const mariadb = (query: string) => `mariadb --no-defaults -uroot -S /tmp/mysql.sock -Ne "${query}"`;
const eachKey = (from: string, to: string, call: string) =>
  `redis-cli -e EVAL "for key = ${from}, ${to} do redis.call(${call}) end" 0`;

/** `write` runs once a second, `rounds` times, with the round in $n. `held` counts what a backup holds in the server. */
const DATABASES = {
  postgresql: {
    container: {
      image: 'postgres:15',
      command: undefined,
      args: ['-cmax_wal_size=32MB', '-cmin_wal_size=32MB'],
      env: Object.entries({ PGDATA: '/data/db', POSTGRES_PASSWORD: 'test' }).map(([name, value]) => ({ name, value })),
    },
    port: 5432,
    fill: psql("create table cold as select repeat('x', 1000) from generate_series(1, 25000)", 'checkpoint'),
    write: psql("select pg_logical_emit_message(true, 'load', repeat('x', 8000000))", 'checkpoint'),
    rounds: 24,
    held: psql('select count(*) from pg_replication_slots'),
  },
  mariadb: {
    container: {
      command: [
        'sh',
        '-c',
        `set -- --no-defaults --datadir=/data/db --innodb-log-file-size=16M
        mariadb-install-db "$@" --skip-test-db --auth-root-authentication-method=normal
        exec /usr/sbin/mariadbd "$@" --socket=/tmp/mysql.sock --pid-file=/tmp/mysql.pid`,
      ],
    },
    port: 3306,
    fill: mariadb(`CREATE DATABASE s; USE s; CREATE TABLE cold SELECT REPEAT('x', 1000) v FROM seq_1_to_30000;
      CREATE TABLE hot SELECT REPEAT('x', 5000) v FROM seq_1_to_200`),
    // The dump is reading `cold`, so the lock is granted only when the backup lets go.
    write: mariadb(
      'UPDATE s.hot SET v = REPEAT(CHAR(65 + $n), 5000); SET lock_wait_timeout = 50; $([ $n != 5 ] || echo LOCK TABLES s.cold WRITE)',
    ),
    rounds: 12,
    held: mariadb("SELECT COUNT(*) FROM information_schema.processlist WHERE id <> CONNECTION_ID() AND user = 'root'"),
  },
  redis: {
    container: {
      image: 'redis:7',
      command: [
        'redis-server',
        '--dir',
        '/data',
        '--save',
        '',
        '--rdbcompression',
        'no',
        '--repl-diskless-sync-delay',
        '0',
      ],
      resources: { limits: { memory: '200Mi' } },
    },
    port: 6379,
    fill: eachKey('1', '32000', "'SET', key, string.rep('x', 4000)"),
    write: eachKey('$n * 1600 - 1599', '$n * 1600', "'SETRANGE', key, 0, $n"),
    rounds: 20,
    held: "redis-cli INFO | grep -cE '^(rdb_bgsave_in_progress|connected_slaves):[1-9]' || :",
  },
};
/** Counts the backup's processes in the container. */
const PROCESSES = "grep -l 'perdure_[l]eft' /proc/[0-9]*/cmdline 2>/dev/null | wc -l";
const canTest = canRun && hasPostgres && has('mariadb') && has('redis-server') && noLoopDevices() === null;

describe.skipIf(!canTest)('a database under write load', () => {
  const site = new Site();
  beforeAll(() => site.start());
  afterAll(() => site.remove());

  describe.concurrent.each(Object.entries(DATABASES))('%s', (name, { container, port, fill, write, rounds, held }) => {
    const sh = async (script: string) => (await site.in(name).ok(['exec', 'db-0', '--', 'sh', '-ec', script])).trim();

    beforeAll(async () => {
      const [service, set] = statefulSet('db', {
        container: { ...container, readinessProbe: { tcpSocket: { port }, periodSeconds: 2 } },
        pod: { securityContext: { runAsUser: 999, runAsGroup: 999, fsGroup: 999 } },
      });
      set.metadata.annotations = { 'perdure.dev/data-profile': name };
      set.spec.volumeClaimTemplates[0].spec = { ...claimTemplate('data', '256Mi').spec, storageClassName: name };
      const small = {
        apiVersion: 'storage.k8s.io/v1',
        kind: 'StorageClass',
        metadata: { name },
        provisioner: 'perdure.dev/local',
        parameters: { enforce: 'loop' },
        volumeBindingMode: 'WaitForFirstConsumer',
      };
      await site.install(name, [small, service, set]);
      await sh(fill);
    });

    it.sequential.for([
      ['the store is slow, and the load is light', 'slow'],
      ['the store is too slow for the load', 'crawling'],
      ['the store hangs', 'hung'],
      ['the store is full', 'full'],
      ['the store is gone', 'gone'],
      ['Perdure is frozen', 'hung', 'SIGSTOP'],
      ['Perdure is killed', 'hung', 'SIGKILL'],
    ] as const)('keeps serving if %s', async ([, fault, signal], { onTestFinished }) => {
      const store = await failingS3(fault);
      const { child, done } = startCli(['backup', 'sts/db', 's3://backups/db', '-n', name, '--compress', 'none'], {
        env: {
          ...S3_KEYS,
          AWS_ENDPOINT_URL: store.endpoint,
          AWS_EC2_METADATA_DISABLED: 'true',
          AWS_MAX_ATTEMPTS: '3',
          PERDURE_S3_PART_MIB: '5',
          KUBECONFIG: site.perdure.kubeconfig,
        },
      });
      onTestFinished(() => {
        child.kill('SIGKILL');
        store.close();
      });
      expect(await Promise.race([store.reached, done])).toBeUndefined();
      if (signal) child.kill(signal);
      const stalls = ['hung', 'crawling'].includes(fault) && signal !== 'SIGKILL';
      if (stalls) expect([await sh(held), await sh(PROCESSES)]).not.toContain('0');

      await sh(`for n in $(seq ${stalls ? rounds : 4}); do ${write}; sleep 1; done`);
      if (fault === 'slow') await done;
      await eventually(async () => expect(await sh(held)).toBe('0'), 30_000);
      store.recover();
      child.kill('SIGCONT');
      const { code, stderr } = await done;
      expect(code === 0, stderr).toBe(fault === 'slow');
      if (stalls) expect(stderr).toMatch(/the backup (was cancelled|released its WAL)/);

      await eventually(async () => expect(await sh(PROCESSES)).toBe('0'), 60_000);
      expect(await sh("find /data /tmp -name '*perdure*' -o -name 'temp-*.rdb' 2>/dev/null || :")).toBe('');
      expect(await leftovers(site.in(name))).toEqual([]);
      const { status } = await site.in(name).json(['get', 'pod', 'db-0']);
      expect(status.containerStatuses).toMatchObject([{ ready: true, restartCount: 0 }]);
      expect(await site.in(name).ok(['logs', 'db-0'])).not.toMatch(/No space left|terminated by signal 9|PANIC/);
    });
  });
});
