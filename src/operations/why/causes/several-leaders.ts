import { cause } from '../../base/cause.ts';
import { listed } from '../../base/text.ts';

/** By their own word more than one member takes writes: after a failure, or because they never knew of each other. */
export const severalLeaders = cause({
  id: 'several-leaders',
  kind: 'StatefulSet',
  applies(set, { observed: { data } }) {
    if (data === undefined || data.set !== set.metadata.name || data.namespace !== set.metadata.namespace) return null;
    const leaders = data.members.filter(({ role }) => role === 'leader');
    if (leaders.length < 2) return null;
    const newest = Math.max(...leaders.map(({ term }) => term ?? 0));
    const stale = leaders.filter(({ term }) => term !== null && term < newest).map(({ name }) => name);
    const older = stale.length === 0 ? '' : ` (${listed(stale)} of an older term)`;
    return {
      severity: 'warning',
      says: `${listed(leaders.map(({ name }) => name))} ${leaders.length === 2 ? 'both' : 'all'} say that they lead${older}: what is written to one is missing in the others`,
      rule: {
        text: 'A database with one leader has to be told, or to agree, who it is. Two histories cannot be joined later: one is given up.',
        source: 'docs/why.md, members that keep data',
      },
    };
  },
});
