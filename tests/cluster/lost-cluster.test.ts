// The README's commands on a PostgreSQL with its image's settings. The cluster is then lost, and only the store and the key remain.
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { bed, cluster, deleteNamespace, kubeIn, newNamespace, removeOperatorAnd } from '../rig/bed/bed.ts';
import { KEYS, reachS3, startS3 } from '../rig/bed/s3.ts';
import { secret, stockPostgres } from '../rig/bed/shop.ts';
import { startCli } from '../rig/cli.ts';
import { eventually } from '../rig/waiting.ts';

const STORE = 's3://backups/shop';
const SECRET_VALUES = { password: randomBytes(12).toString('hex'), token: randomBytes(12).toString('hex') };
const OPERATOR = 'system:serviceaccount:perdure:perdure-operator';
const JOBS = 'system:serviceaccount:shop:perdure-backup-db';

const shop = kubeIn('shop');
const home = mkdtempSync(join(tmpdir(), 'perdure-lost-cluster-'));
const keyFile = join(home, 'shop.key');

/** Expects the exit status 0, and no warning. */
async function perdure(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await startCli(args).done;
  console.log(`$ perdure ${args.join(' ')}\n${stderr}${stdout}`);
  expect({ code, warnings: stderr.match(/^warning.*/gim) }).toEqual({ code: 0, warnings: null });
  return stdout;
}

/** As a client, through the Service and with the Secret's password. */
async function sql(query: string): Promise<string> {
  const psql = ['psql', '-h', 'db', '-U', 'postgres', '-XAtq', '-v', 'ON_ERROR_STOP=1', '-c', query];
  return (await shop.ok(['exec', 'db-0', '--', 'env', `PGPASSWORD=${SECRET_VALUES.password}`, ...psql])).trim();
}

const installOperator = () => perdure('operator', 'install', '--base-image', 'node:22-slim');

async function newShop(): Promise<void> {
  await newNamespace('shop');
  await shop.apply(secret('s3', { ...KEYS, AWS_ENDPOINT_URL: 'http://s3.s3:9000' }));
}

/** Removes all that the cluster knows of the database and of Perdure. The store's namespace stands for a bucket elsewhere. */
const loseCluster = (): Promise<void> => removeOperatorAnd(['shop']);

/** What a user may do in a namespace, beyond what a ServiceAccount without any binding may. */
async function permissionsOf(user: string, namespace: string): Promise<readonly string[]> {
  const list = async (as: string) =>
    (await kubeIn(namespace).ok(['auth', 'can-i', '--list', '--no-headers', '--as', as]))
      .split('\n')
      .map((line) => line.trim().replace(/ +/g, ' '));
  const anyone = await list('system:serviceaccount:default:nobody');
  return (await list(user)).filter((line) => !anyone.includes(line));
}

const writing = (permissions: readonly string[]): readonly string[] =>
  permissions
    .filter((line) => !/\[((get|list|watch) ?)+\]$/.test(line) || /^(secrets|configmaps|pods\/|nodes\/)/.test(line))
    .map((line) => line.split(/[. ]/)[0] + (line.includes('/status') ? '/status' : ''))
    .sort();

describe("the README's commands on stock PostgreSQL", () => {
  let moment: string;

  beforeAll(async () => {
    await bed('uninstall-operator');
    await loseCluster();
    await Promise.all([startS3('s3'), newShop()]);
    await reachS3('s3');
    vi.stubEnv('AWS_CA_BUNDLE', '');
    await shop.apply(secret('db', SECRET_VALUES));
    await shop.ok(['apply', '-f', '-'], {
      input: stockPostgres({ exec: { command: ['pg_isready', '-h', '127.0.0.1'] } }),
    });
    await eventually(() => sql('create table orders as select generate_series(1, 1000) id'));
  });
  afterAll(async () => {
    await loseCluster();
    await deleteNamespace('s3');
    rmSync(home, { recursive: true });
  });

  it('protect it, with the log and a key', async () => {
    await installOperator();
    const options = ['--store', STORE, '--credentials-secret', 's3', '--key-file', keyFile, '--yes'];
    expect(await perdure('protect', 'sts/db', '-n', 'shop', ...options)).toMatch(
      /rollouts +gated.*\n.*drains +gated.*\n.*backup +verified.*\n.*log +shipped and replayed/,
    );
  });

  it('let neither the operator nor the Jobs change a workload or read a Secret elsewhere', async () => {
    const [operator, jobs] = [await permissionsOf(OPERATOR, 's3'), await permissionsOf(JOBS, 's3')];
    console.log(['In another namespace, the operator:', ...operator, 'The Jobs:', ...jobs].join('\n'));
    expect(writing(operator)).toEqual([
      'backupschedules/status',
      'datapolicies/status',
      'events',
      'mutatingwebhookconfigurations',
      'standbys/status',
      'validatingwebhookconfigurations',
    ]);
    expect(writing(jobs)).toEqual([]);
    const widen = JSON.stringify([{ op: 'remove', path: '/webhooks/0/matchConditions' }]);
    const patch = ['patch', 'mutatingwebhookconfiguration', 'perdure-operator', '--type=json', '-p', widen];
    await expect(cluster.ok([...patch, '--as', OPERATOR])).rejects.toThrow('may not change');
  });

  it('ship later writes on schedule, across checkpoints', async () => {
    await sql('insert into orders select generate_series(1001, 1500)');
    for (const table of ['a', 'b', 'c'])
      for (const query of [`create table ${table}()`, 'select pg_switch_wal()', 'checkpoint']) await sql(query);
    moment = await sql('select now()');
    await sql('drop table orders');
    const dropped = Date.now();
    await eventually(async () => {
      const { status } = await shop.json(['get', 'backupschedule', 'db']);
      expect(Date.parse(status.holdsUntil)).toBeGreaterThan(dropped);
    });
  });

  it("store no Secret's value", async () => {
    const values = [...Object.values(SECRET_VALUES), KEYS.AWS_SECRET_ACCESS_KEY, 'AGE-SECRET-KEY'];
    const patterns = values.flatMap((each) => ['-e', each, '-e', btoa(each)]);
    const grep = (...args: string[]) =>
      kubeIn('s3').try(['exec', 's3-0', '--', 'grep', '-rlaF', ...args, '/data/backups']);
    expect((await grep('-e', 'age-encryption.org')).stdout).not.toBe('');
    expect((await grep(...patterns)).stdout).toBe('');
  });

  it('recover it to a time after the cluster is lost, and protect it again', async () => {
    await loseCluster();
    await installOperator();
    await newShop();
    const output = await perdure('restore', `${STORE}/db`, '--key-file', keyFile, '--protect', '--at', moment);
    expect(output).toContain('shipped and replayed');
    expect(await sql('select count(*) from orders')).toBe('1500');
  });
});
