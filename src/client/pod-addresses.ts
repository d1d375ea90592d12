import { isFinished } from '../api/shared/pod-state.ts';
import type { KubeObject } from '../schema/object.ts';
import type { InformerFactory } from './informer-factory.ts';
import { PODS } from './resources.ts';

const BY_ADDRESS = 'pod-address';

/**
 * Returns a function that finds a pod by its IP. Finished pods are excluded. So are hostNetwork pods, which have no IP
 * of their own.
 */
export function podsByAddress(informers: InformerFactory): (address: string) => KubeObject | undefined {
  const pods = informers.informer(PODS);
  pods.addIndex(BY_ADDRESS, (pod) => {
    const { spec, status } = pod;
    return isFinished(pod) || spec?.hostNetwork === true || !status?.podIP ? [] : [status.podIP];
  });
  return (address) => pods.byIndex(BY_ADDRESS, address)[0];
}
