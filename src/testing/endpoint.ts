import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { httpsPost } from '../apiserver/http/webhook-post.ts';
import type { ApiServer, ApiServerOptions } from '../apiserver/server.ts';
import type { NodeDirectory } from '../apiserver/streaming/node-endpoint.ts';
import { type Clock, systemClock } from '../base/clock.ts';
import { systemRandom } from '../base/random.ts';
import { identities, signingKeys } from '../cluster/api-server.ts';
import { type Credentials, credentials, kubeconfig } from '../cluster/credentials.ts';
import { DataDirectory } from '../cluster/data-directory.ts';
import { choosePort } from '../cluster/free-port.ts';
import { processStats } from '../cluster/process-stats.ts';
import type { Outside } from '../simulator/world/outside.ts';
import type { Traffic } from './traffic.ts';

const HOST = '127.0.0.1';
const USUAL_PORT = 6443;

function freshCredentials(): Credentials {
  const directory = new DataDirectory(mkdtempSync(join(tmpdir(), 'perdure-testing-')));
  try {
    // Date the certificates by real time instead of cluster time, because clients validate them against the wall clock.
    return credentials(directory, systemRandom, systemClock.now(), [HOST]);
  } finally {
    rmSync(directory.path, { recursive: true, force: true });
  }
}

/**
 * The real network side of a simulated test cluster. It lets external clients, such as kubectl or an operator, reach
 * the API server, and lets the API server call real webhooks.
 */
export class Endpoint implements Outside {
  /** The kubelet endpoints for logs, exec and so on. */
  nodes: NodeDirectory = () => null;
  readonly controllers: Outside['controllers'];
  readonly #credentials: Credentials;
  readonly #traffic: Traffic;
  /** The API server's port. With 0, the server accepts no connections, but can still call webhooks. */
  readonly #port: number;
  #server: ApiServer | null = null;
  /** Serializes opening and closing the port. */
  #work: Promise<unknown> = Promise.resolve();

  private constructor(traffic: Traffic, port: number) {
    this.#traffic = traffic;
    this.#port = port;
    this.#credentials = freshCredentials();
    this.controllers = signingKeys(this.#credentials, systemRandom, () => {
      if (this.#server === null) throw new Error('the API server is down');
      return this.#server;
    });
  }

  static async make(traffic: Traffic, listen: boolean): Promise<Endpoint> {
    return new Endpoint(traffic, listen ? await choosePort(HOST, []) : 0);
  }

  get kubeconfig(): string | null {
    return this.#port === 0 ? null : kubeconfig(`https://${HOST}:${this.#port}`, 'perdure-testing', this.#credentials);
  }

  serverOptions(clock: Clock): Partial<ApiServerOptions> {
    const post = httpsPost(clock);
    return {
      ...identities(this.#credentials),
      advertised: { address: HOST, port: this.#port === 0 ? USUAL_PORT : this.#port },
      nodes: (name) => this.nodes(name),
      processStats: () => processStats(clock),
      webhookPost: (...call) => this.#traffic.during(post(...call)),
    };
  }

  up(server: ApiServer): void {
    this.#server = server;
    if (this.#port === 0) return;
    const { serving, authority } = this.#credentials;
    this.#work = this.#work.then(() =>
      server.listen({
        host: HOST,
        port: this.#port,
        certificate: serving.certificate,
        key: serving.key,
        clientAuthorities: [authority.certificate],
        onRequest: this.#traffic.onRequest,
      }),
    );
    // Avoids an unhandled rejection. The caller gets the error later, from `settled`.
    this.#work.catch(() => {});
  }

  down(): void {
    const server = this.#server;
    this.#server = null;
    this.#work = this.#work.then(() => server?.close());
  }

  /** Resolves once all pending opening and closing of the port is done. */
  settled(): Promise<unknown> {
    return this.#work;
  }
}
