import { PERSISTENT_VOLUME_CLAIMS } from '../../../client/resources.ts';
import { ANYWHERE } from '../cluster.ts';
import type { Scene } from './scene.ts';

export const growth: Scene = {
  name: 'growth',
  title: 'a claim requests more than the storage can provide, then lowers its request',
  async run(stage) {
    const size = (storage: string): object => ({ resources: { requests: { storage } } });
    await stage.make(PERSISTENT_VOLUME_CLAIMS, 'v1', 'PersistentVolumeClaim', 'growing', {
      spec: { accessModes: ['ReadWriteOnce'], storageClassName: ANYWHERE, ...size('1Gi') },
    });
    await stage.wait(20);
    await stage.change(PERSISTENT_VOLUME_CLAIMS, 'growing', { spec: size('9Gi') });
    await stage.wait(20);
    if (stage.random.chance(0.7)) await stage.change(PERSISTENT_VOLUME_CLAIMS, 'growing', { spec: size('3Gi') });
  },
};
