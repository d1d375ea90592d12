import { cause } from '../../base/cause.ts';
import { commandLine } from '../../base/commands.ts';
import { type DataPolicy, policySpec } from '../../base/data-policy.ts';
import { isReady } from '../../base/facts/pod-facts.ts';
import { policyOf } from '../../base/facts/policy.ts';
import { failoverCondition } from '../../base/failover.ts';
import { fix, risk } from '../../base/finding.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import type { World } from '../../base/world.ts';

const isOutage = (state: string | undefined): boolean => state === 'LeaderLost' || state === 'LeaderSilenced';

function waysOut({ metadata }: StatefulSet, policy: DataPolicy, state: string | undefined, world: World) {
  const { namespace = '', name } = metadata;
  const promote = (when: string) =>
    fix(
      `${when}, promote the furthest standby that answers`,
      commandLine(`switchover sts/${name}`, { namespace }, { accept: 'lost-commits' }),
      risk('commits that this standby lacks are lost. They stay on the old volume, which is kept'),
    );
  const keep = fix(
    'to go on with the data that the leader has now, turn failover off',
    commandLine(`protect sts/${name} --no-failover`, { namespace }, { accept: 'lost-commits' }),
    risk('clients then write to a database that lacks the earlier commits. First dump those from a standby'),
  );
  if (state === 'LeaderSilenced') return [promote('to get the earlier data back'), keep];
  const leader = world.observed.pods.find(
    (pod) => pod.metadata.namespace === namespace && pod.metadata.name === policy.status?.failover?.leader,
  );
  const isDownUnwatched = state === 'Expired' && leader !== undefined && !isReady(leader);
  return state === 'LeaderLost' || isDownUnwatched
    ? [promote('if the leader and any missing standby will not be back in time')]
    : [];
}

/** A DataPolicy asks for failover, but a standby is not known to be able to take over. */
export const cannotFailOver = cause({
  id: 'cannot-fail-over',
  kind: 'StatefulSet',
  applies(set, world) {
    const policy = policyOf(set, world);
    if (world.observed.written === true || policy === undefined || !policySpec(policy).failsOver) return null;
    const condition = failoverCondition(policy.status ?? {}, world.now);
    if (condition?.status === 'True') return null;
    const why = condition === undefined ? 'no operator has checked it' : world.quoteInline(condition.message);
    const ways = waysOut(set, policy, condition?.reason, world);
    return {
      severity: isOutage(condition?.reason) ? 'blocks' : 'warning',
      says: reason('CannotFailOver', { why, isKnown: condition?.status === 'False' }, (p) =>
        p.isKnown ? `it cannot fail over: ${p.why}` : `it is not known to be able to fail over: ${p.why}`,
      ),
      rule: {
        text: 'The operator promotes a standby only if it can detach every standby that may have acknowledged a commit.',
        source: 'docs/failover.md',
      },
      ways,
    };
  },
});
