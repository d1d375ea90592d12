import { rfc3339 } from '../../../base/time.ts';
import { POD_DISRUPTION_BUDGETS, PODS, STATEFUL_SETS } from '../../../client/resources.ts';
import { SIMULATE } from '../../../node/runtimes/simulated.ts';
import { NAMESPACE } from '../lookup.ts';
import { MARK, type Scene, type Stage } from './scene.ts';

const NEVER_READY = `${SIMULATE}never-ready`;

/** Simulates an API server crash between the two writes of an eviction: the budget is charged, but the pod is not deleted. */
async function chargeBudgetOnly({ world }: Stage): Promise<void> {
  const budget = world.history.now(`policy/poddisruptionbudgets/${NAMESPACE}/shrinking`);
  const allowed: number = budget?.status?.disruptionsAllowed ?? 0;
  if (allowed < 1) return;
  const status = { disruptionsAllowed: allowed - 1, disruptedPods: { 'shrinking-0': rfc3339(world.clock.now()) } };
  const target = { ...POD_DISRUPTION_BUDGETS, namespace: NAMESPACE };
  await world.client.patch(target, 'shrinking', 'merge', { status }, 'status');
}

export const surplus: Scene = {
  name: 'surplus',
  title: 'an ordered set shrinks while two of its surplus members are not ready, and grows again',
  async run(stage) {
    const pick = (): string => stage.random.pick(['Retain', 'Delete']);
    const labels = { ...MARK, app: 'shrinking' };
    // Create the budget before any pod exists, to test that `expectedPods` counts the set's desired replicas and not
    // just the pods created so far.
    await stage.make(POD_DISRUPTION_BUDGETS, 'policy/v1', 'PodDisruptionBudget', 'shrinking', {
      spec: { maxUnavailable: 1, selector: { matchLabels: { app: 'shrinking' } } },
    });
    await stage.make(STATEFUL_SETS, 'apps/v1', 'StatefulSet', 'shrinking', {
      spec: {
        serviceName: 'shrinking',
        replicas: 3,
        persistentVolumeClaimRetentionPolicy: { whenScaled: pick(), whenDeleted: pick() },
        selector: { matchLabels: { app: 'shrinking' } },
        template: {
          metadata: { labels },
          spec: { terminationGracePeriodSeconds: 1, containers: [{ name: 'main', image: 'store:v1' }] },
        },
        volumeClaimTemplates: [
          {
            metadata: { name: 'data' },
            spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
          },
        ],
      },
    });
    await stage.wait(40);
    const ill = (name: string, value: string | null): Promise<void> =>
      stage.change(PODS, name, { metadata: { annotations: { [NEVER_READY]: value } } });
    await ill('shrinking-1', 'true');
    await ill('shrinking-2', 'true');
    await stage.wait(5);
    await stage.change(STATEFUL_SETS, 'shrinking', { spec: { replicas: 1 } });
    await stage.wait(20);
    await ill('shrinking-2', null);
    await stage.wait(30);
    if (stage.random.chance(0.5)) await stage.change(STATEFUL_SETS, 'shrinking', { spec: { replicas: 2 } });
    await stage.wait(20);
    await chargeBudgetOnly(stage);
  },
};
