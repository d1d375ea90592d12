import { basename } from 'node:path';
import type { Client, Target } from '../../client/client.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import type { Context } from '../base/context.ts';
import { isMissing } from '../base/reads.ts';
import { deleteOwn } from '../custody/effects.ts';
import { nameOf } from '../workload/objects.ts';
import { type Backup, storedBytes, withoutObjects } from './format.ts';

/** How many Restore records are kept for each StatefulSet in a namespace. */
const MOST_RESTORES = 20;

const targetIn = (namespace: string, resource: string): Target => ({
  group: 'perdure.dev',
  version: 'v1alpha1',
  resource,
  namespace,
});

/**
 * Writes the records that `kubectl get backups,restores` shows, if the cluster has those CRDs. The store is the source
 * of truth, so failing to write a record never fails an operation.
 */
export class Records {
  readonly #client: Client;
  readonly #warn: Context['warn'];

  constructor({ client, warn }: Pick<Context, 'client' | 'warn'>) {
    this.#client = client;
    this.#warn = warn;
  }

  async #try(write: () => Promise<unknown>): Promise<void> {
    await write().catch((error: Error) => {
      // The CRDs are optional, so do not warn if they are missing. Do not warn about Forbidden either: a user without
      // permission gets that error even on a cluster that lacks the CRDs.
      if (!isMissing(error) && !isStatus(error, 'Forbidden'))
        this.#warn('fallback', `it was not recorded in the cluster: ${(error as Error).message}`);
    });
  }

  saved(backup: Backup, path: string): Promise<void> {
    const { apiVersion, kind, metadata, spec, status } = withoutObjects(backup);
    // Leave out the lists of volumes and files, which could exceed the size limit of an API object.
    const { volumes: _, sharedClaims: __, files: ___, volatile: ____, ...rest } = status;
    const object = {
      apiVersion,
      kind,
      metadata,
      spec: { ...spec, path },
      status: { ...rest, ...(status.files && { bytes: storedBytes(backup) }) },
    };
    return this.#try(() =>
      this.#client.create(targetIn(metadata.namespace, 'backups'), object).catch((error: unknown) => {
        if (!isStatus(error, 'AlreadyExists')) throw error;
      }),
    );
  }

  update({ metadata }: Backup, status: object): Promise<void> {
    return this.#try(() =>
      this.#client.patch(targetIn(metadata.namespace, 'backups'), metadata.name, 'merge', { status }),
    );
  }

  async deleted(namespace: string, paths: readonly string[]): Promise<void> {
    for (const path of paths)
      await this.#try(() => deleteOwn({ client: this.#client }, targetIn(namespace, 'backups'), basename(path)));
  }

  restored(
    namespace: string,
    spec: { readonly statefulSet: string },
    status: { readonly startedAt: string },
  ): Promise<void> {
    const target = targetIn(namespace, 'restores');
    const metadata = { generateName: `${spec.statefulSet}-` };
    return this.#try(async () => {
      await this.#client.create(target, {
        apiVersion: 'perdure.dev/v1alpha1',
        kind: 'Restore',
        metadata,
        spec,
        status,
      });
      const own = (await this.#client.list<KubeObject>(target)).items.filter(
        (each) => each.spec.statefulSet === spec.statefulSet,
      );
      own.sort((a, b) => (a.status.startedAt < b.status.startedAt ? 1 : -1));
      for (const old of own.slice(MOST_RESTORES)) await deleteOwn({ client: this.#client }, target, nameOf(old));
    });
  }
}
