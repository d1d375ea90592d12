import type { MemberFacts, SetDataFacts } from '../member-facts.ts';
import type { Pod, StatefulSet } from '../observed.ts';
import type { World } from '../world.ts';

/**
 * Returns what the members of a StatefulSet reported, including the members of any other StatefulSets of the same
 * database. Returns undefined if the members were not queried.
 */
export const reportsOf = ({ metadata }: StatefulSet, { observed }: World): SetDataFacts | undefined =>
  observed.reports?.find(({ set, namespace }) => set === metadata.name && namespace === metadata.namespace);

export const reportOf = ({ metadata }: Pod, { observed }: World): MemberFacts | undefined =>
  observed.reports
    ?.flatMap(({ namespace, members }) => (namespace === metadata.namespace ? members : []))
    .find(({ name }) => name === metadata.name);
