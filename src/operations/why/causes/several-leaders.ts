import { cause } from '../../base/cause.ts';
import { reportsOf } from '../../base/facts/reports.ts';
import { reason } from '../../base/reason.ts';
import { listed } from '../../base/text.ts';

/** Split brain: more than one member accepts writes, after a failover or because they were never joined. */
export const severalLeaders = cause({
  id: 'several-leaders',
  kind: 'StatefulSet',
  applies(set, world) {
    const data = reportsOf(set, world);
    if (data === undefined) return null;
    const all = data.members.filter(({ role }) => role === 'leader');
    // Each shard has its own leader.
    const contested = all.find((one) => all.some((other) => other !== one && other.shard === one.shard));
    const leaders = all.filter(({ shard }) => shard === contested?.shard);
    if (leaders.length < 2) return null;
    const newest = Math.max(...leaders.map(({ term }) => term ?? 0));
    const stale = leaders.filter(({ term }) => term !== null && term < newest).map(({ name }) => name);
    return {
      severity: 'warning',
      says: reason(
        'MultipleLeaders',
        { leaders: leaders.map(({ name }) => name), stale },
        (p) =>
          `split brain: ${listed(p.leaders)} each report being the leader${p.stale.length === 0 ? '' : ` (${listed(p.stale)} in an older term)`}, so writes to one do not reach the others`,
      ),
      rule: {
        text: 'The members of a single-leader database must agree on the leader. Diverged histories cannot be merged: all but one must be discarded.',
        source: 'docs/why.md, members that keep data',
      },
    };
  },
});
