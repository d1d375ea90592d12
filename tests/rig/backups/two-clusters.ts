// Two clusters that share nothing but a store, a single database server for them, and a client that writes to both.
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { parse } from 'yaml';
import { startCli } from '../cli.ts';
import type { EmulatedCloud } from '../clouds/cloud.ts';
import { type Cluster, imagesFile, kubectl, startCluster, startPerdure } from '../cluster.ts';
import { adaptToHost, mariadbImage, mysqlImage } from '../databases/mysql.ts';
import { Kube } from '../kubectl.ts';
import { until } from '../waiting.ts';
import { statefulSet } from './site.ts';

const password = (name: string) => ({ name, valueFrom: { secretKeyRef: { name: 'db', key: 'password' } } });
const probe = (...command: string[]) => ({ exec: { command }, periodSeconds: 1, timeoutSeconds: 5 });

function server(container: object, pod = {}) {
  const [service, set] = statefulSet('db', { container, pod: { terminationGracePeriodSeconds: 60, ...pod } });
  set.spec.podManagementPolicy = 'OrderedReady';
  return [
    { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData: { password: 'first' } },
    service,
    set,
  ];
}

const postgresql = (image = 'postgres:15') =>
  server({
    image,
    command: undefined,
    env: [{ name: 'PGDATA', value: '/data/pg' }, password('POSTGRES_PASSWORD')],
    readinessProbe: probe('pg_isready', '-h', '127.0.0.1'),
  });

const INITIALIZE = {
  mariadb: `mariadb-install-db --no-defaults --datadir=/data/new --skip-test-db --skip-name-resolve --auth-root-authentication-method=normal
    { echo "DELETE FROM mysql.global_priv WHERE user = 'root' AND host <> 'localhost';"; echo "FLUSH PRIVILEGES;"; cat /tmp/users.sql; } |
      mariadbd --no-defaults --bootstrap --datadir=/data/new`,
  mysql: 'mysqld --initialize-insecure --datadir=/data/new --init-file=/tmp/users.sql',
};

function mysqlFamily(flavor: 'mariadb' | 'mysql', image: string, args: readonly string[]) {
  const variable = `${flavor.toUpperCase()}_ROOT_PASSWORD`;
  const script = `set -e
    if [ ! -d /data/mysql ]; then
      printf '%s\\n' "ALTER USER root@localhost IDENTIFIED BY '$${variable}';" "CREATE USER root@'%' IDENTIFIED BY '$${variable}';" \\
        "GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION;" >/tmp/users.sql
      rm -rf /data/new
      ${INITIALIZE[flavor]}
      mv /data/new /data/mysql
    fi
    exec ${flavor}d "$@"`;
  const common = [
    '--datadir=/data/mysql',
    '--socket=/tmp/mysql.sock',
    '--pid-file=/tmp/mysql.pid',
    '--skip-name-resolve',
  ];
  const objects = server(
    {
      image,
      command: ['sh', '-c', script, 'sh'],
      args: [...common, '--log-bin=binlog', '--binlog-format=ROW', '--server-id=1', ...args],
      env: [password(variable)],
      readinessProbe: { tcpSocket: { port: 3306 }, periodSeconds: 1 },
    },
    { securityContext: { runAsUser: 999, runAsGroup: 999, fsGroup: 999 }, volumes: [] },
  );
  objects.forEach(adaptToHost);
  return objects;
}

const mysqlClient = (variable: string) =>
  `MYSQL_PWD=$${variable} mysql --no-defaults -uroot -h 127.0.0.1 -N --unbuffered`;
const OF_MYSQL = {
  create: `CREATE DATABASE shop; USE shop; CREATE TABLE writes (n BIGINT PRIMARY KEY);
    CREATE TABLE notes (n SERIAL, text VARCHAR(40) DEFAULT 'é', KEY (text(9)), CHECK (text > '')) CHARSET latin1;
    CREATE VIEW odd AS SELECT n, CONCAT('#', n) FROM writes WHERE n % 2 = 1;
    CREATE TRIGGER shout BEFORE INSERT ON notes FOR EACH ROW SET NEW.text = UPPER(NEW.text);
    CREATE PROCEDURE one() SELECT 1;
    CREATE EVENT daily ON SCHEDULE EVERY 1 DAY DISABLE DO DO 1;`,
  insert: (n: number) => `INSERT INTO shop.writes VALUES (${n}); SELECT ${n};`,
  readAll: 'SELECT n FROM shop.writes;',
  /** Each is a statement that is logged, and one that is not. */
  unlogged: {
    row: ['CREATE TABLE shop.t (n INT PRIMARY KEY); INSERT INTO shop.t VALUES (1);', 'UPDATE shop.t SET n = 2;'],
    catalog: [
      "CREATE USER leaver@'%' IDENTIFIED BY 'l';",
      "DROP USER leaver@'%'; CREATE PROCEDURE shop.two() SELECT 2; ALTER TABLE shop.notes ADD UNIQUE (text);",
    ],
  },
};

/** Each client logs in over TCP with the password in the Secret, and prints a number once it is committed. */
export const ENGINES = {
  postgresql: {
    objects: postgresql,
    client: 'PGPASSWORD=$POSTGRES_PASSWORD psql -XAtq -h "$(hostname -i)" -U postgres -v ON_ERROR_STOP=1',
    create: 'create table writes (n bigint primary key);',
    insert: (n: number) => `insert into writes values (${n}) returning n;`,
    readAll: 'table writes;',
    settings: {
      change: (side: string) => `alter system set application_name = '${side}';
\\! sed -i '1i host all from_${side} all reject' /data/pg/pg_hba.conf
select pg_reload_conf();`,
      read: `select user_name[1], setting from pg_hba_file_rules, pg_file_settings where line_number = 1 and name = 'application_name';`,
      expected: (side: string) => `from_${side}|${side}`,
    },
  },
  mariadb: {
    objects: () => mysqlFamily('mariadb', 'mariadb:10.11', []),
    client: mysqlClient('MARIADB_ROOT_PASSWORD'),
    ...OF_MYSQL,
  },
  mysql: {
    objects: () =>
      mysqlFamily('mysql', 'mysql:8.0.33', [
        '--gtid-mode=ON',
        '--enforce-gtid-consistency=ON',
        '--mysqlx=OFF',
        '--innodb-redo-log-capacity=8M',
      ]),
    client: mysqlClient('MYSQL_ROOT_PASSWORD'),
    settings: {
      change: (side: string) => `SET PERSIST init_replica = '${side}';`,
      read: 'SELECT @@init_replica;',
      expected: (side: string) => side,
    },
    ...OF_MYSQL,
  },
};

export type Engine = (typeof ENGINES)[keyof typeof ENGINES];
export const SIDES = ['prod', 'dr'] as const;
export type SideName = (typeof SIDES)[number] | 'third';

export interface Side {
  readonly kubeconfig: string;
  /** The address of this host in the network of its pods. */
  readonly host: string;
}

const isFile = (value: string) => value.startsWith('/');

/** One database, in a namespace of each cluster. */
export class Pair {
  readonly home = mkdtempSync(join(tmpdir(), 'perdure-pair-'));
  readonly kubeconfig = join(this.home, 'kubeconfig');
  readonly keyFile = join(this.home, 'key.txt');
  readonly store: string;
  /** A migration changes it. */
  workload = 'db';
  /** In the order of their arrival. */
  readonly acknowledged: { n: number; side: SideName; time: number }[] = [];
  #env: Record<string, string>;
  #stopWriters: (() => void)[] = [];
  #next = 0;

  constructor(
    readonly namespace: string,
    readonly engine: Engine,
    readonly cloud: EmulatedCloud,
    readonly sides: Partial<Record<SideName, Side>>,
  ) {
    this.store = cloud.address(`backups/${namespace}`);
    const entries = this.#names.map((name) => {
      const { clusters, users } = parse(readFileSync(sides[name].kubeconfig, 'utf8'));
      return { name, cluster: clusters[0].cluster, user: users[0].user, context: { cluster: name, user: name } };
    });
    const each = (field: string) => entries.map((entry) => ({ name: entry.name, [field]: entry[field] }));
    const config = { clusters: each('cluster'), users: each('user'), contexts: each('context') };
    writeFileSync(this.kubeconfig, JSON.stringify({ apiVersion: 'v1', kind: 'Config', ...config }));
  }

  get #names() {
    return Object.keys(this.sides) as SideName[];
  }

  kube = (side: SideName) => new Kube(kubectl, this.sides[side].kubeconfig, this.namespace);

  /** Creates the namespace, and the Secrets with which its Jobs reach the store. */
  async prepare(side: SideName): Promise<void> {
    await this.cloud.listenOn(this.sides[side].host);
    this.#env = this.cloud.env;
    const { AWS_CA_BUNDLE, PERDURE_CA_BUNDLE = AWS_CA_BUNDLE, ...variables } = this.cloud.env;
    const entries = Object.entries(variables).map(([name, value]) => [
      name,
      isFile(value) ? readFileSync(value, 'utf8') : value,
    ]);
    const secret = (name: string, stringData: object) => ({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name },
      stringData,
    });
    await this.kube(side).apply(
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: this.namespace } },
      secret('store', Object.fromEntries(entries)),
      secret('store-ca', { 'ca.crt': readFileSync(PERDURE_CA_BUNDLE, 'utf8') }),
    );
  }

  get access() {
    return ['--key-file', this.keyFile, '--credentials-secret', 'store', '--store-ca', 'secret/store-ca'];
  }

  spawn(side: SideName, args: readonly string[], { env = {}, ...options } = {}) {
    return startCli([...args, '--context', side], {
      ...options,
      env: { ...this.#env, KUBECONFIG: this.kubeconfig, ...env },
    });
  }

  /** Rejects unless the command exits with 0. */
  async run(side: SideName, ...args: string[]): Promise<string> {
    const { code, output, ms } = await this.spawn(side, args).done;
    process.stdout.write(`$ perdure ${args.join(' ')} --context ${side}   # ${Math.round(ms / 1000)} s\n${output}\n`);
    if (code !== 0) throw new Error(`exit status ${code}: ${output}`);
    return output;
  }

  switchover = (to: SideName) => ['switchover', `sts/${this.workload}`, '-n', this.namespace, '--to-context', to];

  sql = async (side: SideName, input: string) =>
    (
      await this.kube(side).ok(['exec', '-i', `${this.workload}-0`, '--', 'sh', '-c', this.engine.client], { input })
    ).trim();

  async install(objects: readonly object[] = this.engine.objects()): Promise<void> {
    for (const side of this.#names) await this.prepare(side);
    await this.kube('prod').apply(...objects);
    await this.kube('prod').ok(['rollout', 'status', 'sts/db', '--timeout=200s']);
    await this.sql('prod', this.engine.create);
  }

  protect = (...more: string[]) =>
    this.run(
      'prod',
      'protect',
      'sts/db',
      '-n',
      this.namespace,
      '--store',
      this.store,
      ...this.access,
      '--yes',
      ...more,
    );

  addStandby = (side: SideName, ...more: string[]) =>
    this.run(side, 'restore', `${this.store}/db`, '--standby', ...this.access, ...more);

  /** Its Jobs cannot start until `prepare` is called again. */
  cutOff = (side: SideName) => this.kube(side).ok(['delete', 'secret', 'store']);

  async backUp(side: SideName): Promise<void> {
    await this.run(
      side,
      'backup',
      `sts/${this.workload}`,
      this.store,
      '-n',
      this.namespace,
      '--key-file',
      this.keyFile,
      '--with-secrets',
    );
  }

  status = async (side: SideName) => (await this.kube(side).json(['get', 'standbys'])).items[0]?.status;

  current = async (side: SideName) => (await this.status(side))?.conditions?.find(({ type }) => type === 'Current');

  /** Waits until the standby has every write up to now, and is called current. */
  async untilCaughtUp(side: SideName): Promise<void> {
    const now = Date.now();
    const hasCaughtUp = async () =>
      (await this.current(side))?.status === 'True' && Date.parse((await this.status(side)).holdsUntil) >= now;
    await until(`the standby in ${side} has caught up`, hasCaughtUp, 480_000);
  }

  /** The volumes that the namespace's claims have. */
  volumes = async (side: SideName): Promise<string[]> =>
    (await this.kube(side).json(['get', 'pvc'])).items.flatMap(({ spec }) => spec.volumeName ?? []).sort();

  /** Writes ten times a second to each side that takes writes. */
  startWriting(): void {
    for (const side of this.#names) {
      let [child, isStopped] = [undefined, false];
      const connect = () => {
        if (isStopped) return;
        const exec = ['exec', '-i', `${this.workload}-0`, '-n', this.namespace, '--', 'sh', '-c', this.engine.client];
        child = spawn(kubectl.path, ['--kubeconfig', this.sides[side].kubeconfig, ...exec], {
          env: { ...process.env, GOGC: 'off' },
          stdio: ['pipe', 'pipe', 'ignore'],
        });
        child.stdin.on('error', () => {});
        const { stdin } = child;
        const write = () => stdin.write(`${this.engine.insert(++this.#next)}\n`);
        createInterface(child.stdout).on('line', (line) => {
          if (!/^\d+$/.test(line)) return;
          this.acknowledged.push({ n: Number(line), side, time: Date.now() });
          setTimeout(write, 100);
        });
        child.on('close', () => setTimeout(connect, 1000));
        write();
      };
      connect();
      this.#stopWriters.push(() => {
        isStopped = true;
        child.kill();
      });
    }
  }

  stopWriting(): void {
    for (const stop of this.#stopWriters.splice(0)) stop();
  }

  untilWritten = (side: SideName, since = Date.now()) =>
    until(
      `${side} takes writes`,
      () => this.acknowledged.find((each) => each.side === side && each.time > since),
      300_000,
    );

  /** The acknowledged writes that a side lacks. */
  async lostIn(side: SideName) {
    const acknowledged = [...this.acknowledged];
    const rows = new Set((await this.sql(side, this.engine.readAll)).split('\n').map(Number));
    return acknowledged.filter(({ n }) => !rows.has(n));
  }

  /** The sides that have taken writes since a time, in their order, and the longest pause in seconds. */
  since(time: number) {
    const first = Math.max(
      0,
      this.acknowledged.findLastIndex((each) => each.time <= time),
    );
    const writes = this.acknowledged.slice(first);
    return {
      sides: writes.map(({ side }) => side).filter((side, index, all) => side !== all[index - 1]),
      pause:
        writes.reduce((most, each, index) => Math.max(most, each.time - (writes[index - 1] ?? each).time), 0) / 1000,
    };
  }

  async describe(): Promise<string> {
    const show = (side: SideName) =>
      this.kube(side).ok(['get', 'standbys,backupschedules,sts,pods,pvc,cm', '-o', 'wide']);
    const all = await Promise.all(
      this.#names.map(async (side) => [side, await show(side), JSON.stringify(await this.status(side).catch(String))]),
    );
    return all.flat().join('\n');
  }

  async remove(): Promise<void> {
    this.stopWriting();
    for (const side of this.#names) await this.kube(side).try(['delete', 'namespace', this.namespace, '--wait=false']);
    rmSync(this.home, { recursive: true, force: true });
  }
}

export async function sideOf({ kube, kubeconfig }: Cluster): Promise<Side> {
  const { subsets } = await kube.json(['get', 'endpoints', 'kubernetes', '-n', 'default']);
  return { kubeconfig, host: subsets[0].addresses[0].ip };
}

/** `prod` is a Perdure. `dr` is whatever `startCluster` gives, which under `bed.sh run` has real kubelets. */
export async function startSides() {
  const images = imagesFile('standby', [mariadbImage(), mysqlImage('8.0.33')].filter(Boolean));
  const [prod, dr] = [await startPerdure({ images }), await startCluster({ images })];
  return {
    images,
    prod,
    dr,
    sides: { prod: await sideOf(prod), dr: await sideOf(dr) },
    remove: () => Promise.all([prod.remove(), dr.remove()]),
  };
}
