import { posix } from 'node:path';
import type { Pod } from '../base/observed.ts';
import { containerFor } from '../members/query.ts';
import { type Seen, saidBy } from './snapshot.ts';

const isBelow = (path: string, folder: string): boolean => !`${posix.relative(folder, path)}/`.startsWith('../');

/** Whether files at this path of the database container outlive the pod. */
function outlivesPod(directory: string, pod: Pod, { facts, profile }: Seen): boolean {
  const { volumeMounts = [] } = containerFor(facts.set, profile, pod.spec.containers) ?? {};
  const [mount] = volumeMounts
    .filter(({ mountPath }) => isBelow(directory, posix.resolve('/', mountPath)))
    .toSorted((a, b) => b.mountPath.length - a.mountPath.length);
  const volume = pod.spec.volumes?.find(({ name }) => name === mount?.name);
  return volume !== undefined && !('emptyDir' in volume) && !('ephemeral' in volume);
}

/** Why a member would not have its data in a new pod; null if it would, or if its profile does not report on that. */
function whyEmpty(pod: Pod, seen: Seen): string | null {
  const { persistent, directory } = saidBy(pod.metadata.name ?? '', seen) ?? {};
  if (persistent === false) return 'persistence is turned off';
  if (persistent === null) return 'whether it persists its data is unknown';
  if (directory?.startsWith('/') && !outlivesPod(directory, pod, seen))
    return `its data directory ${directory} is not on a persistent volume`;
  return null;
}

/**
 * Why replacing the pod of a leader that is not switched over first could lose data; null if it could not. A leader that comes back
 * empty is still the leader, and its followers copy the empty data set. Voters elect a member that has the data instead.
 */
export function lossOnRestart(pod: Pod, seen: Seen): string | null {
  const { data, facts, spec } = seen;
  const hasOthers = facts.members.length > 1;
  if (spec.allowDataLoss || saidBy(pod.metadata.name ?? '', seen)?.role !== 'leader') return null;
  const why = data?.votes === true && hasOthers ? null : whyEmpty(pod, seen);
  if (why === null) return null;
  const effect = hasOthers ? 'it may restart empty, and its followers would copy that' : 'it may restart empty';
  return `it is the leader and ${why}: ${effect}. Persist its data on a volume, or set rollout.allowDataLoss`;
}
