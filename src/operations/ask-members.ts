import type { Context } from './context.ts';
import type { DataOfSet } from './data/index.ts';
import type { Observed, Subject } from './why/index.ts';

/** Queries the members of a StatefulSet for their roles and positions; undefined if no profile matches it. */
export async function askSet(
  subject: Subject,
  observed: Observed,
  { client, clock }: Pick<Context, 'client' | 'clock'>,
): Promise<DataOfSet | undefined> {
  const set = observed.statefulSets.find(
    ({ metadata }) => metadata.name === subject.name && metadata.namespace === subject.namespace,
  );
  if (subject.kind !== 'StatefulSet' || set === undefined) return undefined;
  const { askMembers, doorOf, profileFor, profilesIn, runningOf } = await import('./data/index.ts');
  const profile = profileFor(set, await profilesIn(client));
  const pods = runningOf(set, observed.pods);
  if (profile === undefined || pods.length === 0) return undefined;
  return askMembers(set, pods, profile, doorOf(client, clock), () => clock.now());
}
