import type { Context } from '../base/context.ts';
import type { Observed } from '../base/observed.ts';
import type { Subject } from '../base/subject.ts';
import type { SetDataFacts } from './index.ts';

/** Queries the members of a StatefulSet for their roles and positions; undefined if no profile matches it. */
export async function querySet(
  subject: Subject,
  observed: Observed,
  { client, clock }: Pick<Context, 'client' | 'clock'>,
): Promise<SetDataFacts | undefined> {
  const set = observed.statefulSets.find(
    ({ metadata }) => metadata.name === subject.name && metadata.namespace === subject.namespace,
  );
  if (subject.kind !== 'StatefulSet' || set === undefined) return undefined;
  const { queryMembers, memberTransport, profileFor, profilesIn, runningOf } = await import('./index.ts');
  const profile = profileFor(set, await profilesIn(client));
  const pods = runningOf(set, observed.pods);
  if (profile === undefined || pods.length === 0) return undefined;
  return queryMembers(set, pods, profile, memberTransport(client, clock), () => clock.now());
}
