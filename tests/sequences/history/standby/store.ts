// The store that the clusters share. Its conditional writes are those of the production code, on a model of a bucket.
import { sleep } from '../../../../src/base/clock.ts';
import { ObjectExists } from '../../../../src/operations/backup/stores/bucket.ts';
import { ObjectStore } from '../../../../src/operations/backup/stores/object-store.ts';
import { MemoryBackupStore } from '../../../../src/simulator/backup/memory-store.ts';
import { viewOf } from '../store.ts';

export const ADDRESS = 's3://model';
/** Requests take time, so that two processes can both list before either writes. */
const REQUEST_MS = 20;

export function sharedStore(clock, { ignoresConditions }) {
  const store = new MemoryBackupStore();
  const probes = new Map();
  const bucket = {
    address: ADDRESS,
    mayIgnoreConditions: true,
    head: async () => ({}),
    async put(key, body, upload) {
      const objects = key.includes('/') ? store.files : probes;
      if (upload !== undefined && !ignoresConditions && objects.has(key)) throw new ObjectExists(`${key} exists`);
      objects.set(key, body);
    },
  };
  const objects = new ObjectStore(bucket, '', clock);
  return Object.assign(store, {
    address: (name) => `${ADDRESS}/${name}`,
    enforcesConditions: () => objects.enforcesConditions(),
    createOnce: (name, text) => objects.createOnce(name, text),
  });
}

/** The store as one process sees it. The hooks may throw, or never return. */
export function sharedViewOf(store, clock, { beforeList, beforeWrite, afterClaim }) {
  const write = () => sleep(clock, REQUEST_MS).then(beforeWrite);
  return {
    ...viewOf(store, write),
    enforcesConditions: store.enforcesConditions,
    async list(prefix) {
      await beforeList();
      return store.list(prefix);
    },
    async createOnce(name, text) {
      await write();
      const isCreated = await store.createOnce(name, text);
      await afterClaim();
      return isCreated;
    },
  };
}
