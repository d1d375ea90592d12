// A database that is installed once, and then taken through its provocations in order.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import type { HttpClient } from '../../src/client/http.ts';
import type { Cluster } from '../rig/cluster.ts';
import type { Database } from '../rig/database.ts';
import { Scene } from '../troubles/scene.ts';

type Repair = () => Promise<unknown>;
/** The reason code that `why` must give, the cause, and a pattern for the findings. The cause may return a `Repair`. */
export type Provocation<D = Database> = readonly [code: string, cause: (db: D) => Promise<unknown>, says?: RegExp];

export interface Server<D extends Database = Database> {
  readonly images: () => readonly (object | null)[];
  readonly install: (cluster: Cluster, api: HttpClient, name: string) => Promise<D>;
  /** A script that loads the healthy server for a few seconds. */
  readonly load?: string;
  readonly provocations: Readonly<Record<string, Provocation<D>>>;
}

export const sh = (db: Database, script: string, input?: string) => db.exec('db-0', ['bash', '-ec', script], input);

/** Keeps clients connected until the repair closes their input. */
export function hold(db: Database, script: string, { count = 1, statements = '' } = {}): Repair {
  const request = { namespace: db.kube.namespace, pod: 'db-0', container: 'db', command: ['bash', '-c', script] };
  const inputs = Array.from({ length: count }, () => new PassThrough());
  const ended = Promise.allSettled(inputs.map((input) => db.api.exec(request, { input })));
  for (const input of inputs) input.write(`${statements}\n`);
  return () => {
    for (const input of inputs) input.end();
    return ended;
  };
}

/** Opens a connection every 0.1 s, up to `count`, so that it also takes the slots that other clients give up. */
export const holdSockets = (db: Database, port: number, count: number): Repair =>
  hold(db, `for _ in $(seq ${count}); do exec {fd}<>/dev/tcp/127.0.0.1/${port}; sleep 0.1; done; cat`);

export const together =
  (...repairs: readonly Repair[]): Repair =>
  () =>
    Promise.all(repairs.map((repair) => repair()));

/** Leaves the server no descriptor for a new client. */
export const withoutFiles = (db: Database, port: number) =>
  sh(
    db,
    `pid=$(cat /data/pid); before=$(prlimit -p $pid -n -o SOFT --noheadings --raw); prlimit -p $pid -n9:
    exec 3<>/dev/tcp/127.0.0.1/${port}; sleep 0.2; prlimit -p $pid -n$before:`,
  );

/** The pod stays Ready. */
export const down: Provocation = ['MemberStateUnknown', (db) => sh(db, 'kill -9 $(cat /data/pid)')];

/** A key and a self-signed certificate that was issued 90 days ago. */
export function certificate(daysLeft: number): string {
  const cwd = mkdtempSync(join(tmpdir(), 'perdure-certificate-'));
  const date = (days: number) => new Date(Date.now() + days * 86_400_000).toISOString().replace(/[-:T]|\.\d+/g, '');
  const openssl = (args: string) => execFileSync('openssl', args.split(' '), { cwd, stdio: 'pipe' });
  writeFileSync(join(cwd, 'index'), '');
  writeFileSync(join(cwd, 'config'), '[own]\ndatabase=index\nserial=serial\npolicy=any\n[any]\ncommonName=supplied\n');
  openssl('req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -subj /CN=localhost -out request');
  const signed = openssl(
    `ca -batch -config config -name own -selfsign -keyfile key -in request -md sha256 -outdir . -create_serial -notext -startdate ${date(-90)} -enddate ${date(daysLeft)}`,
  );
  const key = readFileSync(join(cwd, 'key'));
  rmSync(cwd, { recursive: true });
  return `${key}${signed}`;
}

export const PEM = '/data/server.pem';
export const renew = (db: Database, daysLeft: number) => sh(db, `cat >${PEM}`, certificate(daysLeft));

/** One server, which the last command of `script` starts. It has a certificate in `PEM`, and its PID in /data/pid. */
export const single =
  (image: string, port: number, script: string, prepare: (db: Database) => Promise<unknown>): Server['install'] =>
  async (cluster, api, namespace) => {
    const db = new Scene(cluster, api, namespace);
    await db.start({
      image,
      port,
      start: `set +e; umask 077; echo "$KEY_PAIR" >${PEM}\n${script} &\necho $! >/data/pid; until [ -e /tmp/exit ]; do sleep 1; done; rm /tmp/exit`,
      env: { KEY_PAIR: certificate(90), PGDATA: '/data/db' },
      // A provocation counts the connections, so the probe opens none.
      probe: ':',
      sharedMemory: '8Mi',
    });
    await prepare(db);
    const spec = { observeSeconds: 600, idleSeconds: 3600, connection: { timeoutSeconds: 90 } };
    await db.kube.apply({ apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy', metadata: { name: 'db' }, spec });
    return db;
  };
