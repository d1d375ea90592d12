import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { PODS } from '../../src/client/resources.ts';
import type { Database } from './database.ts';
import { KEPT } from './images/releases.ts';
import { startClient } from './install.ts';
import { retry, until } from './waiting.ts';

export interface WriterClient {
  /**
   * The path of a module that exports `write(n)` and `readAll()`, both async. `write` resolves only on the database's safest
   * acknowledgement, and connects again after a failure. `readAll` resolves to all stored numbers.
   */
  readonly adapter: string;
  /** The npm packages that it imports, with exact versions: `mongodb@6.20.0`. */
  readonly packages: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

const WRITERS = join(import.meta.dirname, 'writers');
export const adapterOf = (name: string) => join(WRITERS, 'clients', `${name}.mjs`);

/** Runs under a lock, because tests in other processes may need the same driver. */
const INSTALL_ONCE =
  '[ -e package-lock.json ] || { echo {} > package.json && npm install --ignore-scripts --no-audit --no-fund "$@"; }';

/** A tar archive of the writer, the adapter and its driver, which is installed outside the repository. */
function pack({ adapter, packages }: WriterClient): Buffer {
  const prefix = join(KEPT, `npm-${packages.join('-').replace(/[^\w.]+/g, '-')}`);
  mkdirSync(join(prefix, 'node_modules'), { recursive: true });
  if (packages.length > 0) execFileSync('flock', ['.', 'sh', '-c', INSTALL_ONCE, 'sh', ...packages], { cwd: prefix });
  const files = [join(prefix, 'node_modules'), join(WRITERS, 'trial-writer.mjs'), adapter];
  const members = files.flatMap((path) => ['-C', dirname(path), basename(path)]);
  return execFileSync('tar', ['-c', '--exclude=*.ts', '--exclude=*.map', ...members], { maxBuffer: 1 << 28 });
}

/** The independent client: a pod that writes 1, 2, 3… with the database's driver, and knows nothing of Perdure. */
export class Writer {
  readonly #db: Database;

  constructor(db: Database) {
    this.#db = db;
  }

  #get = (path: string) => this.#db.api.get(this.#db.in(PODS), 'writer:8000', `proxy/${path}`);
  /** Calls a function of the writer or of its adapter. */
  call = (name: string, ...args: unknown[]) =>
    this.#db.api.createSub(this.#db.in(PODS), 'writer:8000', `proxy/${name}`, args);
  /** `acknowledged`, `failed`, `longestPauseMs` and `lastError`. */
  totals = () => this.#get('count');
  lost = () => this.#get('lost');
  stop = () => this.#db.api.delete(this.#db.in(PODS), 'writer');

  /** Starts the pod, which writes only when it is told to. Its files are uploaded, because real nodes do not see the host's. */
  async startIdle(client: WriterClient) {
    const script = `until [ -e uploaded ]; do sleep 0.2; done; exec node trial-writer.mjs ./${basename(client.adapter)} idle`;
    const env = Object.entries(client.env ?? {}).map(([name, value]) => ({ name, value }));
    const volumeMounts = [{ name: 'files', mountPath: '/writer' }];
    await startClient(this.#db.kube, {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'writer' },
      spec: {
        // A restarted writer would have forgotten what was acknowledged.
        restartPolicy: 'Never',
        terminationGracePeriodSeconds: 1,
        containers: [
          { name: 'writer', image: 'node', command: ['sh', '-c', script], workingDir: '/writer', env, volumeMounts },
        ],
        volumes: [{ name: 'files', emptyDir: {} }],
      },
    });
    const archive = pack(client);
    await until('the writer runs', async () => (await this.#db.pod('writer')).status.phase === 'Running');
    await this.#db.exec('writer', ['sh', '-c', 'cd /writer && tar -xo && touch uploaded'], archive);
    await retry('the writer answers', this.totals);
  }

  async start(client: WriterClient) {
    await this.startIdle(client);
    await this.call('resume');
    await this.advances();
  }

  /** Waits for new acknowledgements. A failure shows the driver's last error. */
  async advances(timeoutMs?: number) {
    const before = (await this.totals()).acknowledged;
    const hasAdvanced = async () => {
      const { acknowledged, lastError } = await this.totals();
      if (acknowledged <= before + 20) throw new Error(lastError);
    };
    await retry('writes are acknowledged', hasAdvanced, timeoutMs);
  }
}
