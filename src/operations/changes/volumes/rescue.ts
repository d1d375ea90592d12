// Saves a leader's memory to its new volume, if its own volume has no room for that. Moving to a larger volume is the
// cure for a full one, and a stop without a save would lose acknowledged writes.
import { posix } from 'node:path';
import { PassThrough } from 'node:stream';
import { mountHolding } from '../../base/facts/lasting.ts';
import type { Pod } from '../../base/observed.ts';
import { restartOf } from '../../databases/day-two.ts';
import { driverOf } from '../../members/driver.ts';
import { containerFor } from '../../members/index.ts';
import type { Mover } from '../../movers/mover.ts';
import { type PolicySnapshot, reportOf } from '../../policy/snapshot.ts';
import { memberOf } from '../../workload/transfer/member.ts';
import type { Run } from '../change.ts';
import { databaseOf, type View } from '../gate/view.ts';

/** copy.sh leaves this directory out when it compares two volumes. */
const STAGING = '.perdure-rescue';

/** A member's data directory, as a path on one of these claims. Undefined if its memory cannot be saved there. */
export function rescuePlace(pod: Pod, claims: readonly string[], snapshot: PolicySnapshot) {
  const { profile, facts } = snapshot;
  const { directory } = reportOf(pod.metadata.name ?? '', snapshot) ?? {};
  const container = containerFor(facts.set, profile, pod.spec.containers);
  if (!profile || !driverOf(profile).runsScripts || !restartOf(profile.name).rescue) return undefined;
  const mount = container && directory?.startsWith('/') ? mountHolding(directory, container) : undefined;
  const { claimName } = pod.spec.volumes?.find(({ name }) => name === mount?.name)?.persistentVolumeClaim ?? {};
  if (!mount || mount.subPathExpr || claimName === undefined || !claims.includes(claimName)) return undefined;
  return { claim: claimName, path: posix.join(mount.subPath ?? '', posix.relative(mount.mountPath, directory!)) };
}

/** A new volume, where a mover has mounted it. */
export interface NewVolume {
  /** The name of its claim until the swap. */
  readonly claim: string;
  readonly mover: Mover;
  readonly path: string;
}

/**
 * Streams the data of a running member onto its new volume, and keeps its writes paused for `seconds`. Returns a
 * function that replaces the copied data files with that data. Call that after the last pass of the copy.
 */
export async function saveToNewVolume(
  run: Run,
  view: View,
  member: string,
  { claim, mover, path }: NewVolume,
  directory: string,
  seconds: number,
): Promise<() => Promise<unknown>> {
  const { context, journal } = run;
  const { profile, facts } = view.snapshot;
  const commands = restartOf(profile!.name).rescue!;
  const staging = posix.join(path, STAGING);
  const layout = await databaseOf(run).exec(view, member, commands.layout);
  const install = commands.install(staging, posix.join(path, directory), layout);
  context.report({ kind: 'waiting', reason: `saving the data of ${member} to its new volume` });
  const pipe = new PassThrough().on('error', () => {});
  await Promise.all([
    memberOf(context, facts.set, profile!, member)
      .run(commands.save(seconds), {}, { output: pipe })
      .then(() => pipe.end()),
    mover.run(commands.receive(staging), {}, { input: pipe }),
  ]).finally(() => pipe.destroy());
  await journal.save({ disruption: { ...journal.state.disruption!, savedTo: claim } });
  return () => mover.run(install);
}
