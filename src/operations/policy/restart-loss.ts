import { posix } from 'node:path';
import type { Pod } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import { containerFor } from '../members/query.ts';
import { gate } from './reasons.ts';
import { type PolicySnapshot, reportOf } from './snapshot.ts';

const isBelow = (path: string, folder: string): boolean => !`${posix.relative(folder, path)}/`.startsWith('../');

/** Whether files at this path of the database container outlive the pod. */
function outlivesPod(directory: string, pod: Pod, { facts, profile }: PolicySnapshot): boolean {
  const { volumeMounts = [] } = containerFor(facts.set, profile, pod.spec.containers) ?? {};
  const [mount] = volumeMounts
    .filter(({ mountPath }) => isBelow(directory, posix.resolve('/', mountPath)))
    .toSorted((a, b) => b.mountPath.length - a.mountPath.length);
  const volume = pod.spec.volumes?.find(({ name }) => name === mount?.name);
  return volume !== undefined && !('emptyDir' in volume) && !('ephemeral' in volume);
}

/**
 * Why replacing the pod of a leader that is not switched over first could lose data; null if it could not. A leader that comes back
 * empty is still the leader, and its followers copy the empty data set. Voters elect a member that has the data instead.
 */
export function lossOnRestart(pod: Pod, snapshot: PolicySnapshot): Reason | null {
  const { data, facts, spec } = snapshot;
  const hasFollowers = facts.members.length > 1;
  const { role, persistent, directory } = reportOf(pod.metadata.name ?? '', snapshot) ?? {};
  if (spec.allowDataLoss || role !== 'leader' || (data?.votes === true && hasFollowers)) return null;
  if (persistent === false) return gate.LeaderNotPersistent({ hasFollowers });
  if (persistent === null) return gate.LeaderPersistenceUnknown({ hasFollowers });
  if (directory?.startsWith('/') && !outlivesPod(directory, pod, snapshot))
    return gate.LeaderDataNotOnVolume({ hasFollowers, directory });
  return null;
}
