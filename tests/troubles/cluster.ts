// The cluster on which a file's databases are put into trouble. A `Stage` or a `Scene` installs each of them.
import { afterAll, beforeAll } from 'vitest';
import type { HttpClient } from '../../src/client/http.ts';
import { STORAGE_CLASSES } from '../../src/client/resources.ts';
import { type Cluster, imagesFile, startCluster } from '../rig/cluster.ts';
import { connect } from '../rig/database.ts';
import { storageClassOf } from './manifests.ts';

interface Shared {
  cluster: Cluster;
  api: HttpClient;
}

/** Starts a cluster before the tests of a suite, and removes it after them. An image is null if the host lacks it. */
export function sharedCluster(name: string, images: () => readonly (object | null)[], { fillsDisks = true } = {}) {
  const shared = {} as Shared;
  beforeAll(async () => {
    shared.cluster = await startCluster({ images: imagesFile(name, images().filter(Boolean)) });
    shared.api = await connect(shared.cluster);
    await shared.api.create(STORAGE_CLASSES, storageClassOf(shared.cluster, fillsDisks)).catch((error) => {
      if (error.status?.reason !== 'AlreadyExists') throw error;
    });
  });
  afterAll(() => shared.cluster?.remove());
  return shared;
}
