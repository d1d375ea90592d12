import { bytesText } from '../../../base/bytes.ts';
import type { Clock } from '../../../base/clock.ts';
import { formatGoDuration } from '../../../base/time.ts';
import type { PullRequest } from '../../runtimes/runtime.ts';
import { RuntimeError } from '../../runtimes/runtime.ts';
import type { Registries } from '../image-source.ts';
import type { ImageReference } from '../reference.ts';
import type { StoredImage } from '../store/image.ts';
import { type ImageStore, nameOf } from '../store/image-store.ts';
import { type Descriptor, imageForHost } from '../store/manifests.ts';
import { RepositoryClient } from './client.ts';
import { credentialsFor } from './credentials.ts';
import { endpointsOf, isListed, type RegistrySettings } from './settings.ts';
import { RegistryError } from './transport.ts';

interface PullerOptions {
  readonly clock: Clock;
  readonly store: ImageStore;
  readonly settings: RegistrySettings;
  /** Whether registries that `settings` does not list are allowed too. */
  readonly any: boolean;
  /** Receives periodic progress lines during a long download, and one at its end. */
  readonly tell?: (text: string) => void;
}

/** The number of layers of one image that are downloaded concurrently. */
const AT_ONCE = 3;
const PROGRESS_INTERVAL_MS = 5000;

/** Pulls images from registries into the store. Concurrent pulls of the same image are shared. */
export class Puller implements Registries {
  readonly #options: PullerOptions;
  readonly #running = new Map<string, Promise<StoredImage>>();

  constructor(options: PullerOptions) {
    this.#options = options;
  }

  mayPullFrom(reference: ImageReference): boolean {
    return this.#options.any || isListed(this.#options.settings, reference);
  }

  async pull(reference: ImageReference, request: PullRequest | undefined): Promise<StoredImage> {
    request?.pulling?.();
    const secrets = request?.credentials ?? [];
    // Include the pull secrets in the key. Pods then share a pull only if they have the same credentials, so no pod
    // gets an image through another pod's credentials.
    const key = JSON.stringify([reference.normalised, ...secrets]);
    let running = this.#running.get(key);
    if (running === undefined) {
      running = this.#pull(reference, secrets).finally(() => this.#running.delete(key));
      this.#running.set(key, running);
    }
    return running;
  }

  /** Tries each endpoint with each credential until one succeeds. The error lists the failure of each endpoint. */
  async #pull(reference: ImageReference, secrets: readonly string[]): Promise<StoredImage> {
    const { clock, settings } = this.#options;
    const failures = new Map<string, Error>();
    for (const endpoint of endpointsOf(settings, reference.registry)) {
      const { host } = new URL(endpoint);
      const registry = host === 'registry-1.docker.io' ? 'docker.io' : host;
      const credentials = await credentialsFor(secrets, registry, reference.repository);
      for (const credential of [...credentials, null]) {
        try {
          return await this.#pullFrom(
            new RepositoryClient(clock, endpoint, reference.repository, credential),
            reference,
          );
        } catch (error) {
          const isRefusal = error instanceof RegistryError && error.kind === 'unauthorized';
          // The anonymous request is tried last. If the registry has already rejected credentials, keep that error,
          // which says more than the rejection of the anonymous request.
          if (!isRefusal || credential !== null || credentials.length === 0) failures.set(host, error as Error);
          if (!isRefusal) break;
        }
      }
    }
    const all = [...failures];
    const mirrors = all.slice(0, -1).map(([host, { message }]) => `; mirror ${host}: ${message}`);
    throw new RuntimeError('ErrImagePull', explain(reference, all.at(-1)![1]) + mirrors.join(''));
  }

  async #pullFrom(client: RepositoryClient, reference: ImageReference): Promise<StoredImage> {
    const { store } = this.#options;
    const at = reference.normalised.indexOf('@');
    const wanted = at < 0 ? reference.tag : reference.normalised.slice(at + 1);
    const top = await client.manifest(wanted);
    const known = store.find(reference);
    if (known?.digest === top.digest) return known;
    const source = {
      manifest: async (digest: string) => (await client.manifest(digest)).text,
      config: (digest: string) => client.config(digest),
    };
    const { id, configuration, layers } = await imageForHost(top.text, source, reference.normalised);
    const progress = this.#progress(reference, layers);
    const [image] = await store.add(async ({ layer }) => {
      const left = configuration.layers.map((digest, index) => ({ digest, blob: layers[index]! }));
      const work = async (): Promise<void> => {
        for (let next = left.shift(); next !== undefined; next = left.shift()) {
          const { digest, blob } = next;
          await layer(digest, () => client.blob(blob, progress.arrived));
        }
      };
      const workers = Array.from({ length: AT_ONCE }, () =>
        work().catch((error: unknown) => {
          // Empty the queue, so that the other download workers stop after their current layer.
          left.length = 0;
          throw error;
        }),
      );
      const ends = await Promise.allSettled(workers);
      for (const end of ends) if (end.status === 'rejected') throw end.reason;
      return [
        {
          name: nameOf(reference),
          id,
          digest: top.digest,
          layers: configuration.layers,
          config: configuration.config,
        },
      ];
    });
    progress.done();
    return image!;
  }

  #progress({ normalised }: ImageReference, layers: readonly Descriptor[]) {
    const { clock, tell = () => undefined } = this.#options;
    const all = layers.reduce((sum, { size = 0 }) => sum + size, 0);
    const began = clock.monotonic();
    let reportedAt = began;
    let got = 0;
    return {
      arrived: (bytes: number): void => {
        got += bytes;
        if (clock.monotonic() - reportedAt < PROGRESS_INTERVAL_MS) return;
        reportedAt = clock.monotonic();
        tell(`Pulling ${normalised}: ${bytesText(got)} of ${bytesText(all)}`);
      },
      done: () =>
        tell(`Pulled ${normalised}: ${bytesText(got)} in ${formatGoDuration(Math.round(clock.monotonic() - began))}`),
    };
  }
}

/** Formats a pull error with the wording that container engines use, because other tools match on that text. */
function explain({ normalised }: ImageReference, error: Error): string {
  const resolve = `failed to pull and unpack image "${normalised}": failed to resolve reference "${normalised}"`;
  if (error instanceof RegistryError) {
    if (error.kind === 'missing') return `${resolve}: ${normalised}: not found`;
    if (error.kind === 'unauthorized')
      return `${resolve}: pull access denied, repository does not exist or may require authorization: ${error.message}`;
    if (error.kind === 'rate-limit') return `${resolve}: toomanyrequests: ${error.message}`;
  }
  const full = /No space left|ENOSPC|Disk quota/i.test(error.message)
    ? '. Free some space on the disk of the data directory'
    : '';
  return `failed to pull and unpack image "${normalised}": ${error.message}${full}`;
}
