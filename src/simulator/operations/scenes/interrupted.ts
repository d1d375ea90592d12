import { JOBS, PODS } from '../../../client/resources.ts';
import { controllerRef } from '../../checkers/facts.ts';
import { jobTemplate } from '../job-manifests.ts';
import { podsHere } from '../lookup.ts';
import type { Scene } from './scene.ts';

const COUNT = 4;
/** Maximum delay of watch events, so that a Job's events can arrive before those of its pods. */
const LATE_MS = 2_000;

export const interrupted: Scene = {
  name: 'interrupted',
  title: 'while watches lag, the pods of a Job that waits for their termination are deleted and fail',
  fits: ({ jobs }) => jobs,
  async run(stage) {
    const template = jobTemplate(40, 0, { 'ignore-sigterm': 'true' });
    const spec = { completions: COUNT, parallelism: COUNT, podReplacementPolicy: 'Failed', template };
    await stage.make(JOBS, 'batch/v1', 'Job', 'interrupted', { spec });
    await stage.wait(20);
    const ends = stage.world.managers.map(({ name }) =>
      stage.world.links.get(name)?.trouble({ eventMs: [0, LATE_MS] }),
    );
    const pods = podsHere(stage.world).filter((pod) => controllerRef(pod)?.name === 'interrupted');
    await Promise.all(pods.map(({ metadata }) => stage.remove(PODS, metadata.name ?? '')));
    await stage.wait(40);
    for (const end of ends) end?.();
  },
};
