import { cause } from '../../base/cause.ts';
import { commandLine } from '../../base/commands.ts';
import { policySpec } from '../../base/data-policy.ts';
import { policyOf } from '../../base/facts/policy.ts';
import { failoverCondition } from '../../base/failover.ts';
import { fix, risk } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';

/** A DataPolicy asks for failover, but a standby is not known to be able to take over. */
export const cannotFailOver = cause({
  id: 'cannot-fail-over',
  kind: 'StatefulSet',
  applies(set, world) {
    const policy = policyOf(set, world);
    if (world.observed.written === true || policy === undefined || !policySpec(policy).failsOver) return null;
    const condition = failoverCondition(policy.status ?? {}, world.now);
    if (condition?.status === 'True') return null;
    const { namespace = '', name } = set.metadata;
    const why = condition === undefined ? 'no operator has checked it' : world.quoteInline(condition.message);
    const isLeaderLost = condition?.reason === 'LeaderLost';
    const force = commandLine(`switchover sts/${name}`, { namespace }, { accept: 'lost-commits' });
    const promote = fix(
      'if the leader and the missing standbys will not be back in time, promote the furthest standby that answers',
      force,
      risk('commits that this standby lacks are lost. They stay on the old volume, which is kept'),
    );
    return {
      severity: isLeaderLost ? 'blocks' : 'warning',
      says: reason('CannotFailOver', { why, isKnown: condition?.status === 'False' }, (p) =>
        p.isKnown ? `it cannot fail over: ${p.why}` : `it is not known to be able to fail over: ${p.why}`,
      ),
      rule: {
        text: 'The operator promotes a standby only if it can detach every standby that may have acknowledged a commit.',
        source: 'docs/failover.md',
      },
      ways: isLeaderLost ? [promote] : [],
    };
  },
});
