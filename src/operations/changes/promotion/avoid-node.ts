// A dead node looks Ready for most of a minute, so the scheduler would put the new pods there. It also respects the
// anti-affinity of pods that are already bound, so one such pod keeps them away without any permission on the node.
import { PODS } from '../../../client/resources.ts';
import { isStatus } from '../../../schema/status.ts';
import { deleteObject } from '../../custody/effects.ts';
import { underLock } from '../../custody/permits.ts';
import type { Database, PlacedMember } from '../../failover/database.ts';
import { helperPod } from '../../workload/pods/helper-pod.ts';
import type { Run } from '../change.ts';
import { podNamed } from '../gate/hold.ts';

const SMALL = { cpu: '10m', memory: '16Mi' };

const nameFor = (leader: string): string => `perdure-avoid-${leader}`;

export async function avoidNodeOf({ context }: Run, database: Database, leader: PlacedMember): Promise<void> {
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
    containers: [{ name: 'wait', image, command: ['sleep', '60'], securityContext, resources }],
  };
  const metadata = { name: nameFor(leader.name), ownerReferences: [owner] };
  await context.client
    .create({ ...PODS, namespace: database.namespace }, helperPod(set, metadata, spec))
    .catch((error: Error) => {
      if (!isStatus(error, 'AlreadyExists'))
        context.warn('fallback', `new pods may be scheduled to node ${spec.nodeName}: ${error.message}`);
    });
}

export async function stopAvoiding(run: Run, leader: string): Promise<void> {
  const { context, options } = run;
  const pod = await podNamed(run, nameFor(leader));
  const target = { ...PODS, namespace: options.namespace };
  if (pod !== null) await deleteObject(context, target, pod, underLock(context), { gracePeriodSeconds: 0 });
}
