import type { ApiServer, ApiServerOptions } from '../../apiserver/server.ts';
import { systemClock } from '../../base/clock.ts';
import { systemRandom } from '../../base/random.ts';
import { LocalClient } from '../../client/local.ts';
import type { AgentManager } from '../../node/agent-manager.ts';
import { CRDS } from '../../operations/crds/index.ts';
import type { FeatureGates } from '../../schema/kind.ts';
import { addressesOf } from '../addresses.ts';
import { MASTERS, signingKeys } from '../api-server.ts';
import { ensureStorageClasses } from '../bootstrap-classes.ts';
import { DataDirectory } from '../data-directory.ts';
import { DEFAULT_OPTIONS } from '../options.ts';
import { issue, type KeyPair } from '../pki/certificate.ts';
import { startPlanes } from '../planes.ts';

/** Three nodes are enough for a typical three-member database whose pods have anti-affinity rules. */
const NODES = 3;
const DAYS = 365;

export interface Surroundings {
  /** Where the API server listens. */
  readonly host: string;
  /** The nodes' address. */
  readonly address: string;
  readonly port: number;
  readonly gates: FeatureGates;
  /** The CA certificate (PEM) that clients in pods must trust to reach the API server. */
  readonly rootCa: string;
  say(text: string): void;
}

/** Controllers, scheduler and simulated nodes around an API server that envtest has started. */
export class Planes {
  /** The CA that signs CertificateSigningRequests. */
  readonly #authority: KeyPair = issue({ commonName: 'perdure-ca', use: 'authority', days: DAYS }, null, {
    nowMs: systemClock.now(),
    serial: systemRandom.bytes(16),
  });
  readonly #administratorToken = Buffer.from(systemRandom.bytes(24)).toString('hex');
  #manager: AgentManager | null = null;
  /** The CRDs that the API server serves by default. The DataPolicy controller cannot start without them. */
  readonly defaultCrds = CRDS;

  /** The CA certificate (PEM). The API server trusts client certificates that it signed. */
  get authority(): string {
    return this.#authority.certificate;
  }

  get nodes(): NonNullable<ApiServerOptions['nodes']> {
    return (name) => this.#manager?.directory(name) ?? null;
  }

  get tokens(): NonNullable<ApiServerOptions['tokens']> {
    return { [this.#administratorToken]: { name: 'kubernetes-admin', groups: MASTERS } };
  }

  async start(server: ApiServer, { host, address, port, gates, rootCa, say }: Surroundings): Promise<void> {
    await ensureStorageClasses(new LocalClient(server.resources, { name: 'admin', groups: MASTERS }, 'perdure'));
    // The path is only a placeholder, because simulated nodes keep nothing on disk.
    const directory = new DataDirectory('/nonexistent');
    const options = { ...DEFAULT_OPTIONS, dataDir: directory.path, runtime: 'simulated', nodes: NODES, gates } as const;
    const { keys } = signingKeys({ authority: this.#authority }, systemRandom, () => server);
    await startPlanes(
      {
        options,
        directory,
        clock: systemClock,
        random: systemRandom,
        network: null,
        addresses: { ...addressesOf(host, null, []), node: address },
        onError: (controller, key, error) =>
          say(`${controller} ${key}: ${error instanceof Error ? error.message : String(error)}`),
      },
      server,
      port,
      { rootCa, administratorToken: this.#administratorToken, ...(keys === undefined ? {} : { keys }) },
      (manager) => {
        this.#manager = manager;
      },
    );
  }
}
