// Runs the commands of docs/lost-cluster.md, dropped-table.md and backup-keys.md as they are written there.
import { spawn } from 'node:child_process';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, describe, expect } from 'vitest';
import { hasPostgres, postgres } from '../rig/backups/postgres.ts';
import { canRun, KEY_FILE, Site } from '../rig/backups/site.ts';
import { kubectl } from '../rig/cluster.ts';
import { psqlIn } from '../rig/databases/commands.ts';
import { root } from '../rig/paths.ts';
import { start, stdoutOf } from '../rig/process.ts';
import { S3, s3Lacks } from '../rig/servers/s3.ts';
import { steps } from '../rig/steps.ts';
import { until } from '../rig/waiting.ts';

const commandsOf = (page: string): string[] => readFileSync(join(root, 'docs', page), 'utf8').match(/(?<=^ *\$ ).*/gm);
const [credentials, protect, namespace, , recover, recoverInPlace, rehearse] = commandsOf('lost-cluster.md');
const [findTime, copy, dump, load, remove] = commandsOf('dropped-table.md');
const LOG_PERIOD_MS = 180_000;
const say = (text: string) => process.stdout.write(`${text}\n`);

/** Inserts a row into each table ten times a second, and records when the server acknowledged it. */
function startWriter({ perdure }: Site) {
  const psql = ['exec', '-i', 'db-0', '-n', 'shop', '--', 'psql', '-XAtq', '-U', 'postgres'];
  const child = spawn(kubectl.path, ['--kubeconfig', perdure.kubeconfig, ...psql], {
    stdio: ['pipe', 'pipe', 'ignore'],
  });
  const acknowledged = new Map<string, number>();
  createInterface(child.stdout).on('line', (row) => acknowledged.set(row, Date.now()));
  child.stdin.on('error', () => {});
  const send = (sql: string) => child.stdin.write(`${sql};\n`);
  let id = 0;
  const timer = setInterval(() => {
    for (const table of ['orders', 'visits']) send(`insert into ${table} values (${++id}) returning id`);
  }, 100);
  const stop = () => {
    clearInterval(timer);
    child.kill();
  };
  return { acknowledged, send, stop };
}

describe.skipIf(!canRun || !hasPostgres || s3Lacks !== null)('the recovery pages', () => {
  const step = steps();
  const [first, second, third, fourth] = [new Site(), new Site(), new Site(), new Site()];
  let s3: S3;
  let manifests: object[];
  let writer: ReturnType<typeof startWriter>;

  async function up(site: Site): Promise<void> {
    await site.start({}, '--network', 'loopback');
    copyFileSync(KEY_FILE, join(site.home, 'key.txt'));
    writeFileSync(
      join(site.home, 's3.env'),
      Object.entries(s3.env)
        .map((each) => each.join('='))
        .join('\n'),
    );
  }
  async function type({ home, perdure }: Site, command: string): Promise<string> {
    const PATH = [join(root, 'bin'), dirname(kubectl.path), process.env.PATH].join(':');
    const env = { AWS_CA_BUNDLE: '', ...s3.env, PATH, KUBECONFIG: perdure.kubeconfig };
    const running = start(['sh', '-c', `cd "$0" && ${command}`, home], { env });
    const { ms, output } = await running.done;
    say(`$ ${command}   # ${Math.round(ms / 1000)} s\n${output}`);
    return stdoutOf(running);
  }
  /** When each missing row was acknowledged. */
  async function lostIn(site: Site): Promise<number[]> {
    const acknowledged = [...writer.acknowledged];
    const rows = new Set((await psqlIn(site.in('shop'), 'db-0', 'table orders; table visits')).split('\n'));
    const lost = acknowledged.flatMap(([row, time]) => (rows.has(row) ? [] : time));
    say(`Lost ${lost.length} of ${acknowledged.length} acknowledged writes.`);
    return lost;
  }
  const schedules = async (site: Site) => (await site.in('shop').json(['get', 'backupschedules'])).items;

  beforeAll(async () => {
    s3 = await S3.start({ privateCa: 'the pages name no CA' });
    await up(first);
    const [service, set] = postgres('db');
    const [container] = set.spec.template.spec.containers;
    container.args.push('-c', 'log_statement=ddl', '-c', 'log_timezone=UTC');
    container.envFrom = [{ secretRef: { name: 'db' } }];
    container.readinessProbe.periodSeconds = 5;
    container.readinessProbe.timeoutSeconds = 5;
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData: { TOKEN: 'a' } };
    manifests = [secret, service, set];
    const kube = await first.deploy('shop', manifests);
    await psqlIn(kube, 'db-0', 'create table orders (id int primary key); create table visits (id int primary key)');
    writer = startWriter(first);
  });
  afterAll(async () => {
    writer?.stop();
    s3?.stop();
    for (const site of [first, second, third, fourth]) await site.remove();
  });

  step('protects with the log by default', async () => {
    await type(first, credentials);
    expect(await type(first, protect)).toContain('shipped and replayed');
  });

  step('brings a dropped table back without losing a write', async () => {
    const kinds = 'sts,svc,secret,cm,pvc,pdb,netpol,sa,datapolicy,backupschedule';
    const objects = () => first.in('shop').ok(['get', kinds, '-o', 'name']);
    const before = await objects();
    // The server logs milliseconds, so the last insert must be in an earlier one.
    writer.send("do 'begin perform pg_sleep(0.002); end'; drop table orders");
    const [day, time] = (await until('the drop is logged', () => type(first, findTime))).split(' ');
    expect(await type(first, copy.replace(/--at \S+/, `--at ${day}T${time}Z`))).toContain(remove);
    for (const command of [dump, load, remove]) await type(first, command);
    expect(await lostIn(first)).toEqual([]);
    expect(await objects()).toBe(before);
  });

  step('keeps a rehearsal out of the store of its running source', async () => {
    await up(second);
    await expect(type(second, recover)).rejects.toThrow('--accept own-credentials');
    for (const command of [namespace, credentials]) await type(second, command);
    await expect(type(second, recover)).rejects.toThrow('its source is still running');
    expect(await schedules(second)).toEqual([]);
    expect(await type(second, rehearse)).toContain('verified: s3://backups/rehearsal/');
    const { backups } = JSON.parse(await type(second, 'perdure backup list s3://backups/shop -o json'));
    expect(new Set(backups.map(({ spec }) => spec.uid)).size).toBe(1);
    await second.remove();
  });

  step('brings a lost cluster back protected', async () => {
    const [{ spec }] = await schedules(first);
    await until(
      'the next shipping is near, which is the worst moment',
      () => Date.now() % LOG_PERIOD_MS > LOG_PERIOD_MS - 5000,
    );
    await first.perdure.kill();
    const lostAt = Date.now();
    writer.stop();
    await first.remove();
    await up(third);
    for (const command of [namespace, credentials]) await type(third, command);
    expect(await type(third, recover)).toMatch(/rollouts +gated.*backup +verified.*shipped and replayed/s);
    expect((await schedules(third)).map((each) => each.spec)).toEqual([spec]);
    const [oldest = lostAt] = await lostIn(third);
    say(`They span ${Math.round((lostAt - oldest) / 1000)} s.`);
    expect(lostAt - oldest).toBeLessThan(300_000);
  });

  const patchSchedule = (site: Site, change: object) =>
    site.in('shop').ok(['patch', 'backupschedule', 'db', '--type=merge', '-p', JSON.stringify(change)]);

  step('recovers over the empty database that Git has deployed and backed up', async () => {
    // From the store, a schedule whose Jobs get no pods looks like a lost cluster.
    await third.in('shop').ok(['create', 'quota', 'pods', '--hard=pods=1']);
    await up(fourth);
    await fourth.deploy('shop', manifests);
    await type(fourth, credentials);
    await expect(type(fourth, protect)).rejects.toThrow();
    expect(await schedules(fourth)).toHaveLength(1);
    await expect(type(fourth, recover.replace('--protect', '--in-place'))).rejects.toThrow(/--history.*--history/s);
    await expect(type(fourth, recover)).rejects.toThrow('add --in-place');
    expect(await type(fourth, recoverInPlace)).toMatch(/backup +verified.*shipped and replayed/s);
    expect(await lostIn(fourth)).toEqual(await lostIn(third));
  });

  step('turns a source that returns red', async () => {
    await third.in('shop').ok(['delete', 'quota', 'pods']);
    await patchSchedule(third, { spec: { log: { schedule: '* * * * *' } } });
    await until('its run has failed', async () =>
      /--take-over/.test((await schedules(third))[0].status.tasks.log.error),
    );
    expect(await type(third, 'perdure why sts/db -n shop || :')).toContain('--take-over');
    await third.remove();
  });

  step('rotates the key without a gap', async () => {
    const gaps = async () =>
      JSON.parse(await type(fourth, 'perdure backup list s3://backups/shop -o json')).histories[0].gaps;
    const before = await gaps();
    for (const command of commandsOf('backup-keys.md')) await type(fourth, command);
    await type(fourth, 'perdure backup sts/db s3://backups/shop -n shop --log --key-file new.txt');
    await type(fourth, 'perdure restore s3://backups/shop/db -n copy --key-file new.txt --dry-run');
    expect(await gaps()).toEqual(before);
  });
});
