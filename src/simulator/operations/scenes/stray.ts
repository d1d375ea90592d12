import { PODS } from '../../../client/resources.ts';
import { present } from '../lookup.ts';
import { MARK, type Scene } from './scene.ts';

const AGENT_DOWN_S = 10;

export const stray: Scene = {
  name: 'stray',
  title: 'while the agent of a node is away, a pod there is removed by force and made again',
  async run(stage) {
    const { world, random } = stage;
    // Skip cordoned nodes. ../repair.ts drains one node while this scene runs, and would evict the pod from it.
    const nodes = present(world, 'core/nodes').filter(({ spec }) => spec?.unschedulable !== true);
    const nodeName = random.pick(nodes).metadata.name ?? '';
    const make = (): Promise<void> =>
      stage.make(PODS, 'v1', 'Pod', 'again-0', {
        metadata: { name: 'again-0', labels: MARK },
        spec: { nodeName, terminationGracePeriodSeconds: 1, containers: [{ name: 'main', image: 'again:v1' }] },
      });
    await make();
    await stage.wait(10);
    world.supervisor.holdDown(`kubelet/${nodeName}`, AGENT_DOWN_S * 1_000);
    await stage.remove(PODS, 'again-0', 0);
    await make();
  },
};
