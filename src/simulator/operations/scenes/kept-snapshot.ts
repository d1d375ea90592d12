import { PERSISTENT_VOLUME_CLAIMS } from '../../../client/resources.ts';
import { VOLUME_SNAPSHOT_CONTENTS, VOLUME_SNAPSHOTS } from '../../../controllers/framework/snapshots.ts';
import { ANYWHERE, KEPT } from '../cluster.ts';
import { present } from '../lookup.ts';
import type { Scene } from './scene.ts';

const GROUP = 'snapshot.storage.k8s.io';

export const keptSnapshot: Scene = {
  name: 'kept-snapshot',
  title: 'two snapshots are deleted, and perhaps the content of the one whose class says Retain: its data stay',
  fits: ({ snapshots }) => snapshots,
  async run(stage) {
    await stage.make(PERSISTENT_VOLUME_CLAIMS, 'v1', 'PersistentVolumeClaim', 'source', {
      spec: {
        accessModes: ['ReadWriteOnce'],
        storageClassName: ANYWHERE,
        resources: { requests: { storage: '1Gi' } },
      },
    });
    await stage.wait(15);
    const source = { persistentVolumeClaimName: 'source' };
    const take = (name: string, spec: object): Promise<void> =>
      stage.make(VOLUME_SNAPSHOTS, `${GROUP}/v1`, 'VolumeSnapshot', name, { spec: { source, ...spec } });
    await take('kept', { volumeSnapshotClassName: KEPT });
    await take('passing', {});
    await stage.wait(15);
    await stage.remove(VOLUME_SNAPSHOTS, 'kept');
    await stage.remove(VOLUME_SNAPSHOTS, 'passing');
    await stage.wait(15);
    if (stage.random.chance(0.5)) return;
    const contents = present(stage.world, `${GROUP}/volumesnapshotcontents`);
    const left = contents.find(({ spec }) => spec.volumeSnapshotRef.name === 'kept');
    if (left !== undefined) await stage.remove(VOLUME_SNAPSHOT_CONTENTS, left.metadata.name ?? '');
  },
};
