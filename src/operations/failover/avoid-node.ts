// A dead node looks Ready for most of a minute, so the scheduler would put the new pods there. It also respects the
// anti-affinity of pods that are already bound, so one such pod keeps them away without any permission on the node.
import { NODES, PODS } from '../../client/resources.ts';
import { isStatus } from '../../schema/status.ts';
import type { Context } from '../base/context.ts';
import { isNodeReady } from '../base/facts/node-facts.ts';
import type { Node, Pod } from '../base/observed.ts';
import { nullIfMissing } from '../base/reads.ts';
import { deleteObject, deleteUnchanged } from '../custody/effects.ts';
import { neverScheduled, ownObject } from '../custody/permits.ts';
import { helperPod } from '../workload/pods/helper-pod.ts';
import type { Database, PlacedMember } from './database.ts';

const SMALL = { cpu: '10m', memory: '16Mi' };

const nameFor = (leader: string): string => `perdure-avoid-${leader}`;

export async function avoidNodeOf(context: Context, database: Database, leader: PlacedMember): Promise<void> {
  const { set, pod, container } = leader;
  if (pod?.spec.nodeName === undefined || container === undefined) return;
  const terms = [...new Set(database.members.map((each) => each.set))].map(({ spec }) => ({
    labelSelector: spec.selector,
    topologyKey: 'kubernetes.io/hostname',
  }));
  const { image, securityContext } = container;
  const resources = { requests: SMALL, limits: SMALL };
  const owner = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: set.metadata.name, uid: set.metadata.uid };
  const spec = {
    nodeName: pod.spec.nodeName,
    affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } },
    restartPolicy: 'Never',
    automountServiceAccountToken: false,
    containers: [{ name: 'wait', image, command: ['sleep', '30'], securityContext, resources }],
  };
  const metadata = { name: nameFor(leader.name), ownerReferences: [owner] };
  await context.client
    .create({ ...PODS, namespace: database.namespace }, helperPod(set, metadata, spec))
    .catch((error: Error) => {
      if (!isStatus(error, 'AlreadyExists'))
        context.warn('fallback', `new pods may be scheduled to node ${spec.nodeName}: ${error.message}`);
    });
}

/** Removes that pod once Kubernetes knows that the node is down, or the node has answered. Returns whether it stays. */
export async function isStillAvoiding(context: Context, database: Database, leader: string): Promise<boolean> {
  const { client } = context;
  const pods = { ...PODS, namespace: database.namespace };
  const pod = await client.get<Pod>(pods, nameFor(leader)).catch(nullIfMissing);
  if (pod === null) return false;
  const node = await client.get<Node>(NODES, pod.spec.nodeName ?? '').catch(nullIfMissing);
  if (node !== null && isNodeReady(node) && pod.status.startTime === undefined) return true;
  await deleteObject(context, pods, pod, ownObject(pods, nameFor(leader)), { gracePeriodSeconds: 0 });
  // The scheduler would not try such a pod again for five minutes, but takes its replacement at once.
  for (const { pod: own } of database.members)
    if (own !== null && !own.spec.nodeName) await deleteUnchanged(context, pods, own, neverScheduled(own));
  return false;
}
