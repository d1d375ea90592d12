import { cause } from '../../base/cause.ts';
import { policySpec } from '../../base/data-policy.ts';
import { policyOf } from '../../base/facts/policy.ts';
import { reportsOf } from '../../base/facts/reports.ts';
import { reason } from '../../base/reason.ts';
import { listed } from '../../base/text.ts';
import { unsafeToRestart } from '../../members/may-stop.ts';

/** According to the database itself, stopping a member would lose data or the quorum. */
export const mayNotStop = cause({
  id: 'may-not-stop',
  kind: 'StatefulSet',
  applies(set, world) {
    const data = reportsOf(set, world);
    if (data === undefined) return null;
    const needed = unsafeToRestart(data, policySpec(policyOf(set, world)).maxLag);
    const [first] = needed;
    if (first === undefined) return null;
    return {
      severity: 'risk',
      says: reason(
        'MemberNotSafeToStop',
        { pods: needed.map(({ name }) => name), cause: { ...first.why } },
        (p) => `${listed(p.pods)} cannot be stopped safely now: ${p.cause.message}`,
      ),
      rule: {
        text: data.verdicts
          ? 'The database reports whether the other members could keep all data available and writable without this one.'
          : data.votes
            ? 'Voters that do not respond do not count towards the quorum. Without a quorum, the database can neither commit writes nor elect a leader.'
            : 'Writes that only one member has are lost with its volume or in a failover, and synchronous commits stop without their replicas.',
        source: 'docs/reference/why.md, members that keep data',
      },
    };
  },
});
