// A stock PostgreSQL that is protected as the README says, and a client that writes to it all the time.
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import type { Kube } from '../kubectl.ts';
import { retry, until } from '../waiting.ts';
import { client, kubeIn, newNamespace, perdureOk } from './bed.ts';
import { KEYS } from './s3.ts';

/** The StatefulSet and Service `db`. They need the Secret `db`, with the key `password`. */
export const stockPostgres = (readinessProbe: object): string => `
apiVersion: v1
kind: Service
metadata: { name: db }
spec: { selector: { app: db }, ports: [{ port: 5432 }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  serviceName: db
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      containers:
        - name: db
          image: postgres:15
          ports: [{ containerPort: 5432 }]
          env:
            - { name: PGDATA, value: /var/lib/postgresql/data/pgdata }
            - { name: POSTGRES_PASSWORD, valueFrom: { secretKeyRef: { name: db, key: password } } }
          readinessProbe: ${JSON.stringify({ ...readinessProbe, periodSeconds: 2, timeoutSeconds: 5 })}
          resources: { requests: { cpu: 50m } }
          volumeMounts: [{ name: data, mountPath: /var/lib/postgresql/data }]
  volumeClaimTemplates:
    - { metadata: { name: data }, spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } } }
`;

/** A write is identified by its time, in milliseconds with three decimals. */
const NOW = 'round(extract(epoch from clock_timestamp()) * 1000, 3)';
const SERVER = 'host=db user=postgres connect_timeout=2 tcp_user_timeout=5000';
/** psql prints a row only once its transaction has committed. */
const WRITE = `while :; do
  psql '${SERVER}' -XAtq 2>/dev/null <<<'insert into writes values (${NOW}) returning at \\watch 0.2'
  sleep 0.5
done`;
const READ_COPY = `cp -a /kept/pgdata /tmp/copy && rm -f /tmp/copy/postmaster.pid &&
  pg_ctl -D /tmp/copy -l /tmp/log -o '-c listen_addresses=' -t 200 -s start && psql -U postgres -XAtc 'table writes'`;

export const secret = (name: string, stringData: object): object => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name },
  stringData,
});

const pod = (name: string, container: object, volumes: readonly object[] = []): object => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: {
    restartPolicy: 'Never',
    terminationGracePeriodSeconds: 1,
    securityContext: { runAsUser: 999 },
    containers: [{ name: 'main', image: 'postgres:15', resources: { requests: { cpu: '50m' } }, ...container }],
    volumes,
  },
});

const timesIn = (text: string): number[] => (text.match(/^\d+\.\d{3}$/gm) ?? []).map(Number);

export class Shop {
  readonly namespace: string;
  readonly keyFile: string;
  readonly kube: Kube;
  /** The address of the first backup. */
  backup = '';
  /** The rows of that backup. The client starts after it. */
  readonly backedUp: readonly number[] = Array.from({ length: 1000 }, (_, index) => index + 1);

  /** `home` is a directory for the key. */
  constructor(namespace: string, home: string) {
    this.namespace = namespace;
    this.keyFile = join(home, `${namespace}.key`);
    this.kube = kubeIn(namespace);
  }

  /** Needs the operator. For backups, `endpoint` is an S3 server that both the pods and the commands reach. */
  async open(endpoint: string | undefined): Promise<void> {
    const { namespace, kube } = this;
    await newNamespace(namespace);
    await kube.apply(secret('db', { password: randomBytes(12).toString('hex') }));
    // With many databases, a probe that runs a command would take much of the host's CPU.
    await kube.ok(['apply', '-f', '-'], { input: stockPostgres({ tcpSocket: { port: 5432 } }) });
    await kube.ok(['rollout', 'status', 'sts/db']);
    const create = 'create table writes as select generate_series(1, 1000)::numeric(20, 3) at';
    await retry('the table exists', () => kube.ok(['exec', 'db-0', '--', 'psql', '-U', 'postgres', '-c', create]));
    if (endpoint === undefined) await perdureOk('protect', 'sts/db', '-n', namespace, '--yes');
    else await this.#protectWithStore(endpoint);
    const env = [{ name: 'PGPASSWORD', valueFrom: { secretKeyRef: { name: 'db', key: 'password' } } }];
    await kube.apply(pod('client', { command: ['bash', '-c', WRITE], env }));
    await this.untilWritten(0);
  }

  /** The schedule is suspended after its first backup and test. */
  async #protectWithStore(endpoint: string): Promise<void> {
    const { namespace, kube, keyFile } = this;
    await kube.apply(secret('s3', { ...KEYS, AWS_ENDPOINT_URL: endpoint }));
    const store = ['--store', `s3://backups/${namespace}`, '--credentials-secret', 's3', '--key-file', keyFile];
    const report = await perdureOk('protect', 'sts/db', '-n', namespace, ...store, '--yes');
    this.backup = /verified: (\S+),/.exec(report)?.[1] ?? '';
    await kube.ok(['patch', 'backupschedule/db', '--type=merge', '-p', '{"spec":{"suspend":true}}']);
  }

  #log(pod: string, tailLines?: number): Promise<string> {
    return client.logs({ namespace: this.namespace, pod, container: 'main', ...(tailLines && { tailLines }) });
  }

  async acknowledged(since: number): Promise<readonly number[]> {
    return timesIn(await this.#log('client')).filter((at) => at >= since);
  }

  /** Waits until the client has had a write acknowledged that it made after that time. */
  async untilWritten(since: number): Promise<void> {
    const hasWritten = async (): Promise<boolean> => timesIn(await this.#log('client', 2)).some((at) => at > since);
    await until(`${this.namespace} takes writes`, hasWritten);
  }

  /** As the client, through the Service and with the password. */
  sql(query: string): Promise<string> {
    const psql = ['exec', 'client', '--', 'psql', SERVER, '-XAtc', query];
    return retry(`${this.namespace} answers`, async () => (await this.kube.ok(psql)).trim());
  }

  async served(): Promise<readonly number[]> {
    return timesIn(await this.sql('table writes'));
  }

  /** Starts PostgreSQL on a copy of a claim's files, and returns its rows. */
  async rowsOn(claimName: string): Promise<readonly number[]> {
    const volumeMounts = [{ name: 'kept', mountPath: '/kept', readOnly: true }];
    const volumes = [{ name: 'kept', persistentVolumeClaim: { claimName, readOnly: true } }];
    await this.kube.apply(pod('reader', { command: ['bash', '-c', READ_COPY], volumeMounts }, volumes));
    await this.kube.ok(['wait', '--for=jsonpath={.status.phase}=Succeeded', 'pod/reader', '--timeout=4m']);
    const rows = timesIn(await this.#log('reader'));
    await this.kube.ok(['delete', 'pod/reader']);
    return rows;
  }
}
