// A Perdure with PostgreSQL and an S3 server, for the backup benchmark.
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { waitFor } from '../../load.ts';
import { RawClient } from '../../raw-client.ts';
import { root, type Server, startPerdure } from '../../server.ts';

const PROGRAM = join(root, 'bin', 'perdure');
export const PASSWORD = 'bench-password';

/** Preloaded into the command: its peak memory can only be read while it exists. */
const SAVE_STATUS = `const fs = require('node:fs');
process.on('exit', () => fs.writeFileSync(__dirname + '/status', fs.readFileSync('/proc/self/status')));`;

const variables = (all: Readonly<Record<string, string>>): readonly object[] =>
  Object.entries(all).map(([name, value]) => ({ name, value }));

function statefulSet(name: string, replicas: number, container: object): object {
  const labels = { app: name };
  const containers = [{ name, volumeMounts: [{ name: 'data', mountPath: '/data' }], ...container }];
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '100Gi' } } };
  const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: claim }];
  const spec = {
    replicas,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers } },
  };
  return { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name }, spec: { ...spec, volumeClaimTemplates } };
}

export const postgres = (replicas: number): object =>
  statefulSet('db', replicas, {
    image: 'postgres',
    args: ['postgres', '-c', 'autovacuum=off', '-c', 'max_wal_size=256MB'],
    env: variables({ POSTGRES_PASSWORD: PASSWORD, PGDATA: '/data/pg' }),
    readinessProbe: { tcpSocket: { port: 5432 }, periodSeconds: 1 },
  });

const MINIO = statefulSet('s3', 1, {
  ...{ image: 'minio', command: ['sh', '-c', 'mkdir -p /data/bench; exec minio server /data'] },
  env: variables({
    MINIO_ROOT_USER: 'bench',
    MINIO_ROOT_PASSWORD: PASSWORD,
    MINIO_UPDATE: 'off',
    MINIO_CALLHOME_ENABLE: 'off',
    MINIO_CI_CD: 'on',
  }),
  readinessProbe: { httpGet: { port: 9000, path: '/minio/health/cluster' }, periodSeconds: 1 },
});

function pathOf(program: string): string {
  const { status, stdout } = spawnSync('sh', ['-c', 'command -v "$1"', 'sh', program], { encoding: 'utf8' });
  if (status !== 0) throw new Error(`the backup benchmark needs ${program} on the PATH`);
  return stdout.trim();
}

export interface Timed {
  readonly seconds: number;
  readonly stdout: string;
}

export class Site {
  readonly home = mkdtempSync(join(tmpdir(), 'perdure-bench-'));
  readonly #dataDir = join(this.home, 'cluster');
  readonly env: Record<string, string | undefined> = {
    ...{ ...process.env, KUBECONFIG: join(this.#dataDir, 'kubeconfig'), PGUSER: 'postgres', PGPASSWORD: PASSWORD },
    ...{ AWS_ACCESS_KEY_ID: 'bench', AWS_SECRET_ACCESS_KEY: PASSWORD },
    ...{ RESTIC_PASSWORD: PASSWORD, RESTIC_CACHE_DIR: join(this.home, 'cache') },
  };
  server: Server | undefined;
  /** The data directory of PostgreSQL on this host, and the address of the bucket. */
  pgData = '';
  bucket = '';
  #bucketPath = '';

  async start(): Promise<void> {
    pathOf('pgbackrest');
    const images = Object.entries({ 'restic/restic': pathOf('restic'), minio: pathOf('minio') }).map(
      ([match, path]) => ({
        ...{ match, command: [path], path: [dirname(path)], expose: [dirname(dirname(path))] },
      }),
    );
    mkdirSync(this.#dataDir);
    writeFileSync(join(this.home, 'images.yaml'), JSON.stringify({ images }));
    writeFileSync(join(this.home, 'save-status.cjs'), SAVE_STATUS);
    this.server = await startPerdure(
      ['--runtime', 'process', '--images', join(this.home, 'images.yaml')],
      this.#dataDir,
    );
    await waitFor(async () => existsSync(join(this.#dataDir, 'state.json')), 60_000);
    this.#apply(MINIO);
    await this.scale(1);
    this.bucket = `s3:http://${(await this.#get('pods/s3-0')).status?.podIP}:9000/bench`;
    this.pgData = join(await this.#pathOf('data-db-0'), 'pg');
    this.#bucketPath = join(await this.#pathOf('data-s3-0'), 'bench');
  }

  async #pathOf(claim: string): Promise<string> {
    const { spec } = await this.#get(`persistentvolumeclaims/${claim}`);
    return join(this.#dataDir, 'volumes', spec?.volumeName ?? '');
  }

  emptyBucket(): void {
    this.run('find', this.#bucketPath, '-mindepth', '1', '-delete');
  }

  stop(): void {
    this.server?.stop();
    rmSync(this.home, { recursive: true, force: true });
  }

  #apply(object: object): void {
    const apply = [PROGRAM, 'up', '--data-dir', this.#dataDir, '--wait', '--timeout', '30m', '-f', '-'];
    execFileSync(process.execPath, apply, { input: JSON.stringify(object), stdio: 'pipe' });
  }

  async #get(path: string): Promise<Partial<Record<'spec' | 'status', Record<string, string>>>> {
    const client = await RawClient.open(this.server!.endpoint);
    const { status, body } = await client
      .request('GET', `/api/v1/namespaces/default/${path}`)
      .finally(() => client.close());
    return status === 404 ? {} : JSON.parse(body.toString());
  }

  /** Resolves once PostgreSQL is gone, or has answered a query. */
  async scale(replicas: 0 | 1): Promise<void> {
    this.#apply(postgres(replicas));
    const isThere = async (): Promise<boolean> => {
      const { spec, status } = await this.#get('pods/db-0');
      if (replicas === 0) return spec === undefined;
      this.env.PGHOST = status?.podIP;
      return spawnSync('psql', ['-c', 'select 1'], { env: this.env }).status === 0;
    };
    await waitFor(isThere, 600_000, 100);
  }

  run(program: string, ...args: readonly string[]): Timed {
    const startedAt = performance.now();
    const { status, stdout, stderr } = spawnSync(program, args, { env: this.env, encoding: 'utf8' });
    if (status !== 0) throw new Error(`${program}: ${stderr}${stdout}`);
    return { seconds: (performance.now() - startedAt) / 1000, stdout };
  }

  perdure(...args: readonly string[]): Timed & { readonly peakMiB: number } {
    const timed = this.run(
      process.execPath,
      '--require',
      join(this.home, 'save-status.cjs'),
      PROGRAM,
      ...args,
      '-o',
      'json',
    );
    return {
      ...timed,
      peakMiB: Number(/VmHWM:\s+(\d+)/.exec(readFileSync(join(this.home, 'status'), 'utf8'))![1]) / 1024,
    };
  }
}
