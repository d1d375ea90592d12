import { isWithin, mountHolding } from '../base/facts/lasting.ts';
import type { Pod } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import { databaseOf, knownImageOf } from '../databases/identify.ts';
import { containerFor } from '../members/select.ts';
import { isRunning } from './data-gates.ts';
import { gate } from './reasons.ts';
import { allMembers } from './sets.ts';
import { leadersOf, type PolicySnapshot, reportOf } from './snapshot.ts';

/**
 * Whether a directory in the database container survives the pod's deletion. Returns null if that depends on an image
 * that we recognize only by name. For example, `registry.example/team/postgres` may or may not declare the same VOLUME
 * as the official image.
 */
function outlivesPod(directory: string, pod: Pod, { facts, profile }: PolicySnapshot): boolean | null {
  const container = containerFor(facts.set, profile, pod.spec.containers);
  const mount = container && mountHolding(directory, container);
  const volume = pod.spec.volumes?.find(({ name }) => name === mount?.name);
  if (!container || !mount || volume === undefined || 'emptyDir' in volume || 'ephemeral' in volume) return false;
  // The image may declare a VOLUME below the claim's mount path. The runtime then mounts an anonymous volume there, and
  // the files in it are deleted with the pod.
  const database = databaseOf(facts.set)?.database;
  const image = database && knownImageOf(database, container, '');
  if (!image?.volumes?.some((path) => isWithin(directory, path) && !isWithin(mount.mountPath, path))) return true;
  return image.exact ? false : null;
}

/**
 * Why replacing a leader's pod without a switchover could lose data; null if it could not. A leader that comes back
 * empty is still the leader, and its followers copy the empty data set. Quorum-based databases are safe, because they
 * elect a member that has the data.
 */
export function lossOnRestart(pod: Pod, snapshot: PolicySnapshot): Reason | null {
  const { data, spec } = snapshot;
  const hasFollowers = allMembers(snapshot).length > 1 && !data?.independent;
  const { role, persistent, directory, cannotSave } = reportOf(pod.metadata.name ?? '', snapshot) ?? {};
  if (spec.allowDataLoss || role !== 'leader' || (data?.votes === true && hasFollowers)) return null;
  if (persistent === false)
    return gate.LeaderNotPersistent({
      hasFollowers,
      ...(cannotSave && { failsIn: directory || 'its data directory' }),
    });
  const isKept = directory?.startsWith('/') ? outlivesPod(directory, pod, snapshot) : true;
  if (persistent === null || isKept === null) return gate.LeaderPersistenceUnknown({ hasFollowers });
  return isKept ? null : gate.LeaderDataNotOnVolume({ hasFollowers, directory: directory ?? '' });
}

/**
 * Like `lossOnRestart`, for a running member that does not respond. If no other member leads, this member may be the
 * leader, with its data only in memory.
 */
export function lossIfLeader(pod: Pod, snapshot: PolicySnapshot): Reason | null {
  const { role, persistent } = reportOf(pod.metadata.name ?? '', snapshot) ?? {};
  const mayLead = role === null && leadersOf(snapshot).length === 0 && isRunning(pod, snapshot);
  return mayLead && persistent === null && !snapshot.spec.allowDataLoss ? gate.PossibleLeaderMayRestartEmpty({}) : null;
}
