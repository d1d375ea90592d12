// A clustered database can stay healthy with a member whose volume is full, until a new version has to write its files.

import { isUnknown, unknown } from '../base/fact.ts';
import { isReady } from '../base/facts/pod-facts.ts';
import type { Pod, StatefulSet } from '../base/observed.ts';
import { shortened } from '../base/text.ts';
import type { SideEffects } from '../databases/restart/driver.ts';
import { diskQuery, writesAfter } from '../members/disk.ts';
import { driverOf } from '../members/driver.ts';
import { containerFor } from '../members/select.ts';
import type { DatabaseClient } from './database-client.ts';
import type { Queried } from './next-start.ts';

async function byVolume(database: DatabaseClient, view: Queried, member: string, path: string): Promise<SideEffects> {
  const writes = await database.exec(view, member, diskQuery(path)).then(
    (output) => writesAfter(output, path),
    ({ message }: Error) => unknown(shortened(message)),
  );
  if (writes && isUnknown(writes))
    return { dangers: [], notes: [], unknowns: [`it is not known whether ${member} has free space: ${writes.why}`] };
  const refusal = writes?.refusal;
  return { dangers: refusal ? [`on ${member}, ${refusal.message}, so enlarge it with perdure resize`] : [], notes: [] };
}

const isClaim = (volume: string, { spec }: Pod): boolean =>
  spec.volumes?.find(({ name }) => name === volume)?.persistentVolumeClaim !== undefined;

/** Checks the volumes of all members, if a pod of `set` would replace this one with another image. */
export async function byFullDisks(
  database: DatabaseClient,
  view: Queried,
  set: StatefulSet,
  pod: Pod,
): Promise<readonly SideEffects[]> {
  const { facts, profile } = view.snapshot;
  // The health of the other databases includes their leader's volume.
  if (profile?.verdicts !== true || !driverOf(profile).runsScripts) return [];
  const containerOf = ({ spec }: Pod) => containerFor(facts.set, profile, spec.containers);
  if (containerOf(pod)?.image === containerFor(set, profile)?.image) return [];
  const checks = facts.members.flatMap(({ name, pod: each }) => {
    const mounts = (each !== null && isReady(each) && containerOf(each)?.volumeMounts) || [];
    return mounts
      .filter((mount) => !mount.readOnly && isClaim(mount.name, each!))
      .map(({ mountPath }) => byVolume(database, view, name, mountPath));
  });
  return Promise.all(checks);
}
