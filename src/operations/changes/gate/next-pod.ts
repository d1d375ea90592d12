// Checks whether a running member's pod could be recreated and scheduled.
import { deepEqual } from '../../../base/json.ts';
import { NODES, PODS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { isStatus } from '../../../schema/status.ts';
import { claimNames } from '../../base/facts/pod-facts.ts';
import type { Node, Pod, StatefulSet } from '../../base/observed.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { claimsIn, volumeOf } from '../../custody/swap/rebind.ts';
import { nameOf } from '../../workload/objects.ts';
import { deniedAmong, permissions } from '../../workload/permissions.ts';
import { isRejection } from '../../workload/pods/admit.ts';
import { admitsPod, affinitiesOf, nodesWithin } from '../../workload/pods/nodes.ts';
import { volumesOf } from '../../workload/volumes.ts';
import type { Run } from '../change.ts';
import { templateOfPod } from '../set/pod-template.ts';
import type { View } from './view.ts';

export async function podRejection(
  { context, options: { namespace } }: Pick<Run, 'context' | 'options'>,
  set: StatefulSet,
  name: string,
): Promise<string | undefined> {
  const pods = { ...PODS, namespace };
  if ((await deniedAmong(context, permissions(pods, 'create'))) !== undefined) {
    context.note('you may not create pods, so it is not known whether admission accepts a new one');
    return undefined;
  }
  const { metadata, spec } = set.spec.template;
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...metadata, name },
    spec: { ...spec, volumes: volumesOf(set, name) },
  };
  try {
    await context.client.create(pods, pod as KubeObject, { dryRun: true });
    return undefined;
  } catch (error) {
    const { message } = error as Error;
    // The old pod still holds its name and its share of the quota, so those two errors are expected. The API server
    // checks both only after the rest of admission has passed.
    if (isStatus(error, 'AlreadyExists') || message.includes('exceeded quota')) return undefined;
    return isRejection(error)
      ? `a new pod would be rejected: ${message}`
      : `it is not known whether admission accepts a new pod: ${message}`;
  }
}

/** The tolerations that admission added to a pod. Its replacement is expected to get them too. */
async function addedTolerations(run: Run, view: View, pod: Pod): Promise<NonNullable<Pod['spec']['tolerations']>> {
  const template = await templateOfPod(run, view, pod).catch(unlessForbidden);
  if (!template) return [];
  const { tolerations: declared = [] } = template.spec;
  return (pod.spec.tolerations ?? []).filter((each) => !declared.some((other) => deepEqual(each, other)));
}

/**
 * Returns a message if no node could run the member's next pod. Only cordons, taints, the node selector and node
 * affinity are considered. The check is skipped if the user may not list nodes.
 */
export async function lackOfNode(run: Run, view: View, set: StatefulSet, pod: Pod): Promise<string | undefined> {
  const { context, options } = run;
  const nodes = (await context.client.list<KubeObject>(NODES).catch(unlessForbidden))?.items;
  const { spec } = set.spec.template;
  if (nodes === undefined) context.note('you may not list nodes, so it is not known whether one accepts a new pod');
  if (nodes === undefined || spec.nodeName) return undefined;
  const claims = (await claimsIn(context, options.namespace)).filter((each) => claimNames(pod).includes(nameOf(each)));
  const volumes = await Promise.all(claims.map((each) => volumeOf(context, each).catch(unlessForbidden)));
  const tolerations = [...(spec.tolerations ?? []), ...(await addedTolerations(run, view, pod))];
  const next = { ...pod, spec: { ...spec, tolerations } };
  const candidates = nodesWithin(affinitiesOf(volumes), nodes) as unknown as readonly Node[];
  return candidates.some((node) => admitsPod(node, next))
    ? undefined
    : `no node that ${nameOf(pod)} and its volumes can use accepts new pods`;
}
