// Whether the leader's pod could run on a standby's volume, on the standby's node.
import { usageOf } from '../../api/shared/quota-usage.ts';
import { quantityMilli } from '../../base/quantity.ts';
import { PODS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Context } from '../base/context.ts';
import { storedAt } from '../base/facts/lasting.ts';
import { isDone, isTerminating } from '../base/facts/pod-facts.ts';
import type { Node, Pod } from '../base/observed.ts';
import { unlessForbidden } from '../base/reads.ts';
import type { Reason } from '../base/reason.ts';
import { mayFollow } from '../policy/succession/following.ts';
import { nameOf } from '../workload/objects.ts';
import { admitsPod } from '../workload/pods/nodes.ts';
import type { PlacedMember } from './database.ts';
import { unfit } from './reasons.ts';

/** The path of a data directory within the member's claim. Undefined if it is not on that claim. */
export function pathInClaim({ pod, container, claim }: PlacedMember, directory: string): string | undefined {
  const stored = container && storedAt(directory, container);
  const volume = pod?.spec.volumes?.find(({ name }) => name === stored?.volume);
  return claim !== null && volume?.persistentVolumeClaim?.claimName === nameOf(claim) ? stored?.path : undefined;
}

const requestOf = (pod: Pod, resource: string): number =>
  quantityMilli(usageOf({ group: '', plural: 'pods' }, pod as KubeObject, 0)[`requests.${resource}`] ?? '0');

/** The standby's pod makes room. Without the permission to list the node's pods, only its size is checked. */
async function lackingResource(
  { client }: Context,
  node: Node,
  leader: Pod,
  standby: Pod,
): Promise<string | undefined> {
  const larger = ['cpu', 'memory'].filter((resource) => requestOf(leader, resource) > requestOf(standby, resource));
  if (larger.length === 0) return undefined;
  const pods = await client.list<Pod>(PODS, { fieldSelector: `spec.nodeName=${nameOf(node)}` }).catch(unlessForbidden);
  const others = (pods?.items ?? []).filter((pod) => !isDone(pod) && pod.metadata.uid !== standby.metadata.uid);
  return larger.find((resource) => {
    const requested = [leader, ...others].reduce((sum, pod) => sum + requestOf(pod, resource), 0);
    return requested > quantityMilli(node.status.allocatable?.[resource] ?? '0');
  });
}

/** The data directories are known only of members that have answered. */
export async function whyCannotSucceed(
  context: Context,
  leader: PlacedMember,
  standby: PlacedMember,
  directories: { readonly leader: string | undefined; readonly standby: string },
): Promise<Reason | null> {
  const { pod, claim, node } = standby;
  const path = pathInClaim(standby, directories.standby);
  if (pod === null || claim === null || path === undefined) return unfit.NotOneClaim({});
  if (isTerminating(pod) || claim.metadata.deletionTimestamp !== undefined) return unfit.Leaving({});
  if (directories.leader !== undefined && pathInClaim(leader, directories.leader) !== path)
    return unfit.OtherLayout({});
  if (!(await mayFollow(context.client, standby.set as KubeObject))) return unfit.CannotBeReplaced({});
  const place = { node: pod.spec.nodeName ?? '' };
  // A leader that has moved in with its standby can still be replaced by it, if only the server has failed.
  if (directories.leader !== undefined && leader.pod?.spec.nodeName === place.node) return unfit.SameNode(place);
  if (node === null || leader.pod === null) return null;
  if (leader.set.spec.template.spec.nodeName || !admitsPod(node, leader.pod)) return unfit.NodeRefusesLeader(place);
  const resource = await lackingResource(context, node, leader.pod, pod);
  return resource === undefined ? null : unfit.NodeLacksRoom({ ...place, resource });
}
