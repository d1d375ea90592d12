import { systemClock } from '../base/clock.ts';
import type { Client } from '../client/client.ts';
import type { PodExec } from '../client/exec.ts';
import type { DataOfSet } from '../operations/data/index.ts';
import type { Observed, Subject } from '../operations/why/index.ts';

/** Asks the members of a set what they know of their data; undefined when no profile fits it. */
export async function askSet(
  subject: Subject,
  observed: Observed,
  client: Client & PodExec,
): Promise<DataOfSet | undefined> {
  const set = observed.statefulSets.find(
    ({ metadata }) => metadata.name === subject.name && metadata.namespace === subject.namespace,
  );
  if (subject.kind !== 'StatefulSet' || set === undefined) return undefined;
  const { askMembers, doorOf, profileFor, profilesIn, runningOf } = await import('../operations/data/index.ts');
  const profile = profileFor(set, await profilesIn(client));
  const pods = runningOf(set, observed.pods);
  if (profile === undefined || pods.length === 0) return undefined;
  return askMembers(set, pods, profile, doorOf(client, systemClock), systemClock.now);
}
