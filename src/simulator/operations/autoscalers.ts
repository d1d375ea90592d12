import { HORIZONTAL_POD_AUTOSCALERS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { SeededRandom } from '../time/seeded-random.ts';
import { present } from './lookup.ts';
import type { OperationDefinition } from './operation.ts';
import { KINDS, STATELESS } from './workloads.ts';

const TARGET = { ...HORIZONTAL_POD_AUTOSCALERS, namespace: STATELESS };
/** The workloads that have a replica count. */
const SCALED = Object.keys(KINDS).filter((name) => KINDS[name] !== 'DaemonSet');

export function drawAutoscaler(random: SeededRandom): object {
  const name = random.pick(SCALED);
  const kind = KINDS[name]!;
  const minReplicas = random.int(1, 3);
  const target = { type: 'AverageValue', averageValue: '100m' };
  return {
    apiVersion: 'autoscaling/v2',
    kind: 'HorizontalPodAutoscaler',
    metadata: { name },
    spec: {
      scaleTargetRef: { apiVersion: kind === 'Deployment' ? 'apps/v1' : 'v1', kind, name },
      minReplicas,
      maxReplicas: minReplicas + random.int(1, 3),
      metrics: [{ type: 'Resource', resource: { name: 'cpu', target } }],
      behavior: { scaleDown: { stabilizationWindowSeconds: random.pick([15, 60]) } },
    },
  };
}

/** Adds or changes an autoscaler. Used only in runs that have stateless workloads (the `workloads` theme). */
export const autoscale: OperationDefinition = {
  name: 'autoscale',
  title: 'adds an autoscaler to a workload, or changes its bounds',
  weight: 15,
  draw: (random) => ({ manifest: drawAutoscaler(random) }),
  async perform(world, { manifest }) {
    const { metadata, spec } = manifest as KubeObject;
    const { name = '' } = metadata;
    const isThere = present(world, 'autoscaling/horizontalpodautoscalers').some((one) => one.metadata.name === name);
    if (isThere) await world.client.patch(TARGET, name, 'merge', { spec });
    else await world.client.create(TARGET, manifest as object);
  },
};
