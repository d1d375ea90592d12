import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { HttpClient } from '../../../src/client/http.ts';
import { PODS } from '../../../src/client/resources.ts';
import { soon } from './operated.ts';
import { KEPT } from './releases.ts';

export interface TrialClient {
  /**
   * The path of a module that exports `write(n)` and `readAll()`, both async. `write` resolves only on the database's safest
   * acknowledgement, and connects again after a failure. `readAll` resolves to all stored numbers.
   */
  readonly adapter: string;
  /** The npm packages that it imports, with exact versions: `mongodb@6.20.0`. */
  readonly packages: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

const DEFAULT_PODS = { ...PODS, namespace: 'default' };

/** Installs the driver outside the repository, and returns the directory with the writer and the adapter. */
function install(profile: string, { adapter, packages }: TrialClient): string {
  const prefix = join(KEPT, `npm-${packages.join('-').replace(/[^\w.]+/g, '-')}`);
  const directory = join(prefix, profile);
  mkdirSync(directory, { recursive: true });
  if (packages.length > 0 && !existsSync(join(prefix, 'package-lock.json'))) {
    writeFileSync(join(prefix, 'package.json'), '{}');
    execFileSync('npm', ['install', '--ignore-scripts', '--no-audit', '--no-fund', ...packages], { cwd: prefix });
  }
  copyFileSync(adapter, join(directory, 'adapter.mjs'));
  copyFileSync(join(import.meta.dirname, 'trial-writer.mjs'), join(directory, 'writer.mjs'));
  return directory;
}

/** The independent client: a pod that writes without pause and knows nothing of Perdure. */
export class Writer {
  readonly #api: HttpClient;

  constructor(api: HttpClient) {
    this.#api = api;
  }

  #get = (path: string) => this.#api.get(DEFAULT_PODS, 'writer:8000', `proxy/${path}`);
  /** `acknowledged`, `failed`, `longestPauseMs` and `lastError`. */
  totals = () => this.#get('count');
  lost = () => this.#get('lost');
  stop = () => this.#api.delete(DEFAULT_PODS, 'writer');

  async start(profile: string, client: TrialClient) {
    const directory = install(profile, client);
    const args = ['node', join(directory, 'writer.mjs'), join(directory, 'adapter.mjs')];
    const env = Object.entries(client.env ?? {}).map(([name, value]) => ({ name, value }));
    await this.#api.create(DEFAULT_PODS, {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'writer' },
      spec: {
        // A restarted writer would have forgotten what was acknowledged.
        restartPolicy: 'Never',
        terminationGracePeriodSeconds: 1,
        containers: [{ name: 'writer', image: 'node', command: args, env }],
      },
    });
    await soon(this.totals).toBeDefined();
    await this.advances();
  }

  /** Waits for new acknowledgements. A failure shows the driver's last error. */
  async advances(timeoutMs?: number) {
    const before = (await this.totals()).acknowledged;
    await soon(async () => {
      const { acknowledged, lastError } = await this.totals();
      return acknowledged > before + 20 || lastError;
    }, timeoutMs).toBe(true);
  }
}
