import { SIMULATE } from '../../node/runtimes/simulated.ts';
import type { KubeObject } from '../../schema/object.ts';
import { anyName, named, statefulSets } from './lookup.ts';
import { IMAGES, TROUBLES } from './manifests.ts';
import type { OperationDefinition } from './operation.ts';
import { patchSpec } from './spec.ts';

/** A merge patch that removes all annotations that make a simulated pod fail. */
export const CLEAR_FAILURES: Readonly<Record<string, null>> = Object.fromEntries(
  ['never-ready', 'crash-loop', 'exit-after', 'image-error', 'liveness-fail-after'].map((key) => [
    `${SIMULATE}${key}`,
    null,
  ]),
);

/** Whether a template or pod has an annotation that makes the simulated pod fail until the annotation is removed. */
export const hasFailureAnnotation = ({ metadata }: Pick<KubeObject, 'metadata'>): boolean =>
  Object.keys(CLEAR_FAILURES).some((key) => metadata?.annotations?.[key] !== undefined);

export const roll: OperationDefinition = {
  name: 'roll',
  title: 'changes the image: forward, or back to one that was in use (A-B-A)',
  weight: 12,
  draw: (random, world) => named(anyName(random, statefulSets(world)), { image: random.pick(IMAGES) }),
  perform: (world, { name, image }) =>
    patchSpec(world, name as string, {
      template: { metadata: { annotations: CLEAR_FAILURES }, spec: { containers: [{ name: 'main', image }] } },
    }),
};

export const rollBad: OperationDefinition = {
  name: 'roll-bad',
  title: 'rolls out a template whose pods never get ready, crash or cannot be pulled',
  weight: 3,
  draw: (random, world) => named(anyName(random, statefulSets(world)), { annotations: random.pick(TROUBLES) }),
  perform: (world, { name, annotations }) =>
    patchSpec(world, name as string, { template: { metadata: { annotations } } }),
};

export const restart: OperationDefinition = {
  name: 'restart',
  title: 'kubectl rollout restart',
  weight: 3,
  draw: (random, world) => named(anyName(random, statefulSets(world)), { at: world.clock.monotonic() }),
  perform: (world, { name, at }) =>
    patchSpec(world, name as string, {
      template: { metadata: { annotations: { 'kubectl.kubernetes.io/restartedAt': String(at) } } },
    }),
};
