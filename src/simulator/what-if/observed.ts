import { NOTHING_OBSERVED, type Objects, type Observed } from '../../operations/why/index.ts';
import type { World } from '../world/world.ts';

const LISTS: readonly (readonly [keyof Objects, string])[] = [
  ['statefulSets', 'apps/statefulsets'],
  ['pods', 'core/pods'],
  ['claims', 'core/persistentvolumeclaims'],
  ['volumes', 'core/persistentvolumes'],
  ['classes', 'storage.k8s.io/storageclasses'],
  ['nodes', 'core/nodes'],
  ['budgets', 'policy/poddisruptionbudgets'],
  ['revisions', 'apps/controllerrevisions'],
  ['events', 'core/events'],
  ['services', 'core/services'],
  ['endpointSlices', 'discovery.k8s.io/endpointslices'],
  ['priorityClasses', 'scheduling.k8s.io/priorityclasses'],
  ['attachments', 'storage.k8s.io/volumeattachments'],
  ['networkPolicies', 'networking.k8s.io/networkpolicies'],
  ['validating', 'admissionregistration.k8s.io/validatingwebhookconfigurations'],
  ['mutating', 'admissionregistration.k8s.io/mutatingwebhookconfigurations'],
];

/** Collects the simulated cluster's current objects, in the form that `perdure why` needs to explain a StatefulSet. */
export function observedIn(world: Pick<World, 'history'>): Observed {
  const lists = Object.fromEntries(LISTS.map(([list, resource]) => [list, [...world.history.all(resource).values()]]));
  // The cast is safe: the API server validates what it stores.
  return {
    ...NOTHING_OBSERVED,
    ...(lists as Partial<Objects>),
    policies: [...world.history.all('perdure.dev/datapolicies').values()],
  };
}
