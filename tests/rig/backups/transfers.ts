// Workloads with bulk data and an S3 server with TLS, on Perdure or the test bed.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { startCli } from '../cli.ts';
import { type Cluster, imagesFile, startCluster } from '../cluster.ts';
import { fromConda, KEPT } from '../images/releases.ts';
import type { Kube } from '../kubectl.ts';
import { eventually } from '../waiting.ts';
import { claimTemplate, minioPath, S3_KEYS, statefulSet } from './site.ts';

export const isBed = process.env.PERDURE_BED_STATE !== undefined;
/** Every row has this text. */
export const MARKER = 'a-row-in-plain-text';

const variables = (all) => Object.entries(all).map(([name, value]) => ({ name, value }));
export const psql = (...queries: string[]) => `psql -U postgres -qAt -v ON_ERROR_STOP=1 -c "${queries.join('" -c "')}"`;
const mariadb = (query: string) => `mariadb --no-defaults -uroot -S /tmp/mysql.sock -Ne "${query}"`;
/** Prints lines of 1,000 hexadecimal digits, which compress to half. */
export const rows = (megabytes: number) =>
  `head -c ${megabytes * 5e5} /dev/urandom | basenc --base16 -w 1000 | sed 's/^/${MARKER}/'`;

/** `fill` and `digest` are shell commands. The digest covers every value, as the database's own client reads it. */
export const WORKLOADS = {
  postgresql: {
    port: 5432,
    container: {
      image: 'postgres:15',
      command: undefined,
      args: ['postgres', '-cautovacuum=off', '-cwal_keep_size=256MB', '-cmax_wal_size=512MB'],
      env: variables({ PGDATA: '/data/db', POSTGRES_PASSWORD: 'test' }),
    },
    fill: (megabytes) =>
      `${rows(megabytes)} | ${psql('create table if not exists t (v text)', 'copy t from stdin', 'checkpoint')}`,
    digest: psql('select count(*), sum(hashtextextended(v, 0)) from t'),
  },
  mariadb: {
    port: 3306,
    container: {
      image: isBed ? 'example/mariadb:10' : 'debian:12',
      command: [
        'sh',
        '-c',
        `set -- --no-defaults --datadir=/data/db
        [ -d /data/db/mysql ] || mariadb-install-db "$@" --skip-test-db --auth-root-authentication-method=normal
        exec /usr/sbin/mariadbd "$@" --socket=/tmp/mysql.sock --pid-file=/tmp/mysql.pid`,
      ],
    },
    fill: (megabytes) =>
      `${rows(megabytes)} | ${mariadb("CREATE DATABASE s; CREATE TABLE s.t (n SERIAL, v TEXT); LOAD DATA LOCAL INFILE '/dev/stdin' INTO TABLE s.t (v); ANALYZE TABLE s.t")}`,
    digest: mariadb('SELECT COUNT(*), SUM(CRC32(CONCAT(n, v))) FROM s.t'),
  },
  redis: {
    port: 6379,
    container: {
      image: 'redis:7.2.8',
      command: ['redis-server', '--dir', '/data', '--save', '86400 1', '--rdbcompression', 'no'],
      args: ['--repl-diskless-sync-delay', '0', '--enable-debug-command', 'yes'],
    },
    fill: (megabytes) => `${rows(megabytes)} | nl | sed 's/^/SET /' | redis-cli --pipe; redis-cli SAVE`,
    digest: 'redis-cli DBSIZE; redis-cli DEBUG DIGEST',
  },
  files: {
    container: { command: ['sh', '-c', 'trap exit TERM; sleep infinity & wait'] },
    fill: (megabytes) => `${rows(megabytes)} | split -b 40M - /data/rows`,
    digest: 'cksum /data/rows*',
  },
};

export const sh = async (kube: Kube, script: string, input?: string) =>
  (
    await kube.ok(['exec', '-i', 'db-0', '--', 'sh', '-ec', script], { input: input ?? '', timeoutMs: 3_600_000 })
  ).trim();

export const untilReady = (kube: Kube) =>
  kube.ok(['wait', 'sts/db', '--for=jsonpath={.status.readyReplicas}=1', '--timeout=300s'], { timeoutMs: 310_000 });

export class TransferSite {
  readonly home = mkdtempSync(join(tmpdir(), 'perdure-transfers-'));
  readonly env: Record<string, string> = { ...S3_KEYS, AWS_CA_BUNDLE: join(this.home, 'public.crt') };
  cluster: Cluster;
  /** The address at which pods reach this host. The store's certificate is valid for it too. */
  host: string;

  async start(): Promise<void> {
    const programs = isBed ? {} : { 'example/minio': minioPath(), node: fromConda('nodejs=24', 'node') };
    const entries = Object.entries(programs).map(([match, path]) => ({
      match,
      command: [path],
      path: [dirname(path)],
      expose: [KEPT],
    }));
    this.cluster = await startCluster({ images: imagesFile('transfers', entries) });
    this.env.KUBECONFIG = this.cluster.kubeconfig;
    const { subsets } = await this.cluster.kube.json(['get', 'endpoints', 'kubernetes', '-n', 'default']);
    this.host = subsets[0].addresses[0].ip;
    await this.#startS3();
  }

  async #create(name: string, objects: readonly object[]): Promise<Kube> {
    const kube = this.cluster.kube.in(name);
    await kube.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } }, ...objects);
    return kube;
  }

  /** The certificate names the pod's IP address, so the server waits for it. */
  async #startS3(): Promise<void> {
    const serve =
      'until [ -e /data/go ]; do sleep 1; done; mkdir -p /data/s3/backups; exec minio server -S /data /data/s3';
    const env = variables({
      MINIO_ROOT_USER: S3_KEYS.AWS_ACCESS_KEY_ID,
      MINIO_ROOT_PASSWORD: S3_KEYS.AWS_SECRET_ACCESS_KEY,
      MINIO_UPDATE: 'off',
      MINIO_CALLHOME_ENABLE: 'off',
      MINIO_BROWSER: 'off',
      MINIO_CI_CD: 'on',
    });
    const readinessProbe = {
      httpGet: { scheme: 'HTTPS', port: 9000, path: '/minio/health/cluster' },
      periodSeconds: 2,
    };
    const container = { image: 'example/minio:1', command: ['sh', '-c', serve], env, readinessProbe };
    const [service, set] = statefulSet('db', { container });
    set.spec.volumeClaimTemplates = [claimTemplate('data', '100Gi')];
    const kube = await this.#create('tls-s3', [service, set]);
    await eventually(() => kube.ok(['wait', 'pod/db-0', '--for=jsonpath={.status.phase}=Running']), 200_000);
    const { podIP } = (await kube.json(['get', 'pod/db-0'])).status;
    const request = `req -x509 -newkey rsa:2048 -nodes -subj /CN=s3 -addext subjectAltName=IP:${podIP},IP:${this.host} -keyout private.key -out public.crt`;
    execFileSync('openssl', request.split(' '), { cwd: this.home, stdio: 'pipe' });
    for (const file of ['private.key', 'public.crt'])
      await sh(kube, `cat >/data/${file}`, readFileSync(join(this.home, file), 'utf8'));
    await sh(kube, 'touch /data/go');
    await untilReady(kube);
    this.env.AWS_ENDPOINT_URL = `https://${podIP}:9000`;
  }

  /** Starts `sts/db` in a new namespace, with an unused claim `backups`. */
  async deploy(name: keyof typeof WORKLOADS, namespace: string = name, storage = '50Gi'): Promise<Kube> {
    const { container, port } = WORKLOADS[name];
    const [service, set] = statefulSet('db', {
      container: { ...container, readinessProbe: port && { tcpSocket: { port }, periodSeconds: 1 } },
      pod: { terminationGracePeriodSeconds: 60, securityContext: { runAsUser: 999, runAsGroup: 999, fsGroup: 999 } },
    });
    if (port) set.metadata.annotations = { 'perdure.dev/data-profile': name };
    set.spec.volumeClaimTemplates = [claimTemplate('data', storage)];
    const store = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...claimTemplate('backups') };
    const kube = await this.#create(namespace, [service, set, store]);
    await untilReady(kube);
    return kube;
  }

  async otherNode(kube: Kube): Promise<string> {
    const [{ spec }, { items }] = [await kube.json(['get', 'pod/db-0']), await kube.json(['get', 'nodes'])];
    return items.map(({ metadata }) => metadata.name).find((name) => name !== spec.nodeName);
  }

  spawn(args: readonly string[], env = {}) {
    return startCli([...args, '-o', 'json'], { env: { ...this.env, ...env }, timeoutMs: 3_600_000 });
  }

  /** The JSON result of a command. Rejects with its stderr. */
  async run(args: readonly string[], env = {}) {
    const { stdout, stderr, code } = await this.spawn(args, env).done;
    if (code !== 0) throw new Error(stderr);
    return JSON.parse(stdout);
  }

  async remove(): Promise<void> {
    await this.cluster.remove();
    rmSync(this.home, { recursive: true });
  }
}
