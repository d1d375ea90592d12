import { gated } from '../../schema/gated-fields.ts';
import type { KindDefinition } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import { defineKind } from '../generic.ts';
import { podSpecGates } from '../shared/pod-gates.ts';
import { isFinished } from '../shared/pod-state.ts';
import { podColumns, podRowConditions } from './pod/columns.ts';
import { podCreate } from './pod/create.ts';
import { defaultPod } from './pod/defaults.ts';
import { podStatus } from './pod/status.ts';
import { podSubresources } from './pod/subresources.ts';
import { podUpdate } from './pod/update.ts';

const specField =
  (name: string) =>
  (pod: KubeObject): string =>
    pod.spec?.[name] ?? '';
const statusField =
  (name: string) =>
  (pod: KubeObject): string =>
    pod.status?.[name] ?? '';

/**
 * Returns the grace period for deleting a pod. It is 0 for an unscheduled or finished pod, which has no containers to
 * stop (upstream's CheckGracefulDelete in pkg/registry/core/pod/strategy.go).
 */
function graceSeconds(pod: KubeObject, requested: number | undefined): number {
  if (!pod.spec?.nodeName || isFinished(pod)) return 0;
  const grace = requested ?? pod.spec.terminationGracePeriodSeconds ?? 30;
  return grace < 0 ? 1 : grace;
}

export const pod: KindDefinition = defineKind({
  group: '',
  version: 'v1',
  kind: 'Pod',
  plural: 'pods',
  shortNames: ['po'],
  categories: ['all'],
  namespaced: true,
  generation: true,
  returnsDeleted: true,
  defaults: defaultPod,
  keepsStatusOnCreate: true,
  gatedFields: [
    ...podSpecGates('spec'),
    gated(
      'ImageVolumeWithDigest',
      ...['container', 'initContainer', 'ephemeralContainer'].map(
        (list) => `status.${list}Statuses.*.volumeMounts.*.volumeStatus`,
      ),
    ),
    gated('DRANodeAllocatableResources', 'status.nodeAllocatableResourceClaimStatuses'),
  ],
  create: podCreate,
  update: podUpdate,
  status: podStatus,
  subresources: podSubresources,
  columns: podColumns,
  rowConditions: podRowConditions,
  selectableFields: {
    'spec.nodeName': specField('nodeName'),
    'spec.host': specField('nodeName'),
    'spec.restartPolicy': specField('restartPolicy'),
    'spec.schedulerName': specField('schedulerName'),
    'spec.serviceAccountName': specField('serviceAccountName'),
    'spec.hostNetwork': (object) => String(object.spec?.hostNetwork === true),
    'status.phase': statusField('phase'),
    'status.podIP': (object) => object.status?.podIPs?.[0]?.ip ?? object.status?.podIP ?? '',
    // Field selectors may use this key, but its value is always empty, so no IP address matches.
    'status.podIPs': () => '',
    'status.nominatedNodeName': statusField('nominatedNodeName'),
  },
  resetFields: {
    main: [['status']],
    status: [['spec'], ['metadata', 'deletionTimestamp'], ['metadata', 'ownerReferences']],
  },
  graceSeconds,
});
