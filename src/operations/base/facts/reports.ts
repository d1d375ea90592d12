import type { MemberFacts, SetDataFacts } from '../member-facts.ts';
import type { Pod, StatefulSet } from '../observed.ts';
import type { World } from '../world.ts';

/** What the members of a StatefulSet and of its partners reported; undefined if they were not queried. */
export const reportsOf = ({ metadata }: StatefulSet, { observed }: World): SetDataFacts | undefined =>
  observed.reports?.find(({ set, namespace }) => set === metadata.name && namespace === metadata.namespace);

export const reportOf = ({ metadata }: Pod, { observed }: World): MemberFacts | undefined =>
  observed.reports
    ?.flatMap(({ namespace, members }) => (namespace === metadata.namespace ? members : []))
    .find(({ name }) => name === metadata.name);
