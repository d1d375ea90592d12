import type { ResourceCatalog } from '../framework/catalog.ts';
import type { Controller } from '../framework/controller.ts';
import { VOLUME_SNAPSHOT_CLASSES, VOLUME_SNAPSHOT_CONTENTS, VOLUME_SNAPSHOTS } from '../framework/snapshots.ts';
import { type VolumeSnapshotOptions, VolumeSnapshots } from './controller.ts';

const KINDS = [VOLUME_SNAPSHOTS, VOLUME_SNAPSHOT_CONTENTS, VOLUME_SNAPSHOT_CLASSES];

/**
 * Creates the snapshot controller. VolumeSnapshots are custom resources, so the controller waits until the snapshot
 * CRDs are served before it starts.
 */
export function createVolumeSnapshotController(
  options: VolumeSnapshotOptions & { readonly catalog: ResourceCatalog },
): Controller {
  let running: VolumeSnapshots | null = null;
  let unsubscribe = (): void => {};

  const served = (): boolean => {
    const entries = options.catalog.list();
    return KINDS.every(({ group, resource }) => entries.some((e) => e.group === group && e.resource === resource));
  };
  const follow = (): void => {
    // Once started, the controller keeps running. If the CRDs are removed, the informers simply deliver no events.
    if (running !== null || !served()) return;
    running = new VolumeSnapshots(options);
    void running.reconciler.start();
  };
  return {
    name: 'volume-snapshot',
    async start() {
      unsubscribe = options.catalog.onChange(follow);
      follow();
    },
    stop() {
      unsubscribe();
      running?.reconciler.stop();
    },
  };
}
