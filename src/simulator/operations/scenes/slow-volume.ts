import { NODES, PERSISTENT_VOLUME_CLAIMS, PODS } from '../../../client/resources.ts';
import { annotationOf, claimKey } from '../../checkers/facts.ts';
import { NAMESPACE } from '../lookup.ts';
import { MARK, type Scene } from './scene.ts';

const SLOW_MS = 60_000;
const CHOSEN = 'volume.kubernetes.io/selected-node';

export const slowVolume: Scene = {
  name: 'slow-volume',
  title: 'while a volume is being made on the node of a pod, the node is cordoned and the pod made again',
  async run(stage) {
    const { world } = stage;
    const make = (): Promise<void> =>
      stage.make(PODS, 'v1', 'Pod', 'patient', {
        metadata: { name: 'patient', labels: MARK },
        spec: {
          terminationGracePeriodSeconds: 1,
          containers: [{ name: 'main', image: 'patient:v1' }],
          volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'slow' } }],
        },
      });
    world.volumes.faults.delayMs = SLOW_MS;
    await stage.make(PERSISTENT_VOLUME_CLAIMS, 'v1', 'PersistentVolumeClaim', 'slow', {
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
    });
    await make();
    await stage.wait(2);
    world.volumes.faults.delayMs = 0;
    const claim = world.history.now(claimKey(NAMESPACE, 'slow'));
    const node = claim === null ? undefined : annotationOf(claim, CHOSEN);
    // Cordon the node that was selected for the PVC. The cleanup in ../repair.ts uncordons it later.
    if (node !== undefined) await world.client.patch(NODES, node, 'merge', { spec: { unschedulable: true } });
    await stage.remove(PODS, 'patient');
    await stage.wait(2);
    await make();
  },
};
