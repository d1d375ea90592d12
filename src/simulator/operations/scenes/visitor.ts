import { POD_DISRUPTION_BUDGETS, PODS, SERVICES } from '../../../client/resources.ts';
import { MARK, type Scene } from './scene.ts';

const BETWEEN_S = 24;

/**
 * This scene exposes a controller that misses a label or selector change. The pod is left alone afterwards, so no later
 * event can hide the bug by triggering another sync.
 */
export const visitor: Scene = {
  name: 'visitor',
  title: 'a pod leaves a Service and a budget through a label change, and another Service through a selector change',
  async run(stage) {
    const service = (name: string, selector: object): Promise<void> =>
      stage.make(SERVICES, 'v1', 'Service', name, { spec: { clusterIP: 'None', selector, ports: [{ port: 80 }] } });
    await service('visited', { visits: 'a' });
    await service('liked', { likes: 'b' });
    await stage.make(POD_DISRUPTION_BUDGETS, 'policy/v1', 'PodDisruptionBudget', 'visited', {
      spec: { minAvailable: 0, selector: { matchLabels: { visits: 'a' } } },
    });
    await stage.make(PODS, 'v1', 'Pod', 'visitor', {
      metadata: { name: 'visitor', labels: { ...MARK, visits: 'a', likes: 'a' } },
      spec: { terminationGracePeriodSeconds: 1, containers: [{ name: 'main', image: 'visitor:v1' }] },
    });
    await stage.wait(BETWEEN_S);
    await stage.change(SERVICES, 'liked', { spec: { selector: { likes: 'a' } } });
    await stage.wait(BETWEEN_S);
    await stage.change(PODS, 'visitor', { metadata: { labels: { visits: 'c' } } });
    await stage.wait(BETWEEN_S);
    await stage.change(SERVICES, 'liked', { spec: { selector: { likes: 'c' } } });
  },
};
