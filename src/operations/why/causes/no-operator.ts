import { cause, type Found } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { type DataPolicy, IDLE_PARTITION, policySpec } from '../../base/data-policy.ts';
import { stoppedOperator } from '../../base/facts/operator.ts';
import { revisionLabel } from '../../base/facts/pod-facts.ts';
import { policyOf } from '../../base/facts/policy.ts';
import { revisionText } from '../../base/facts/rollout.ts';
import { type SetFacts, setFacts } from '../../base/facts/set-facts.ts';
import { type Fix, fix, risk } from '../../base/finding.ts';
import { ageText, listed } from '../../base/text.ts';
import type { World } from '../../base/world.ts';

/** A running operator reacts within seconds, and a standby replica takes over within 20. */
const PATIENCE_MS = 30_000;

const RULE = {
  text: 'Under a DataPolicy only the operator lowers the partition, so no member is updated while it is down. "kubectl rollout status" reports such a rollout as complete.',
  source: 'docs/operator.md',
};

const findOperator = (namespace?: string): Fix =>
  fix(
    'check that the operator is installed and running',
    kubectl(namespace, 'get', 'pods', ...(namespace ? [] : ['-A']), '-l', 'app.kubernetes.io/name=perdure-operator'),
  );

/** The clause about an update that the partition keeps from members; null if there is none. */
function heldUpdate(facts: SetFacts, world: World): string | null {
  const { members, boundary, updateRevision, partition, onDelete } = facts;
  const held = members.filter(
    ({ ordinal, pod }) => ordinal < boundary && pod !== null && revisionLabel(pod) !== updateRevision,
  );
  if (onDelete || updateRevision === '' || held.length === 0) return null;
  return `the update of ${listed(held.map(({ name }) => name))} to ${revisionText(facts, updateRevision, world)} waits at partition ${partition}`;
}

function withoutPolicy({ namespace, name }: SetFacts, update: string): Found {
  const patch = '{"spec":{"updateStrategy":{"rollingUpdate":{"partition":0}}}}';
  return {
    severity: 'blocks',
    says: `${update}, which the operator sets for a DataPolicy; that policy was deleted, or you may not read it`,
    rule: RULE,
    ways: [
      fix('look for the policy', kubectl(namespace, 'get', 'datapolicy', name)),
      fix(
        'if it was deleted, let Kubernetes do the update',
        kubectl(namespace, 'patch', 'sts', name, '-p', patch),
        risk('members restart without a check of replication'),
      ),
    ],
  };
}

function withPolicy(policy: DataPolicy, facts: SetFacts, update: string | null, world: World): Found | null {
  const stopped = stoppedOperator(world);
  const ways = [findOperator(stopped?.namespace)];
  const { phase } = policy.status ?? {};
  if (update === null || policySpec(policy).paused) {
    const isNew = phase === undefined && world.age(policy) > PATIENCE_MS;
    const evidence = stopped?.evidence ?? (isNew ? 'no operator has written its status' : null);
    if (evidence === null) return null;
    return { severity: 'warning', says: `its DataPolicy is not being applied: ${evidence}`, rule: RULE, ways };
  }
  if (stopped !== undefined) return { severity: 'blocks', says: `${update}: ${stopped.evidence}`, rule: RULE, ways };
  if (phase !== undefined && phase !== 'Settled') return null;
  const revision = world.observed.revisions.find(
    ({ metadata }) => metadata.name === facts.updateRevision && metadata.namespace === facts.namespace,
  );
  // A rollback reuses an old revision, so the last write to the set's spec counts too.
  const writes = (facts.set.metadata.managedFields ?? []).filter(({ subresource }) => subresource === undefined);
  const ages = [revision?.metadata.creationTimestamp, ...writes.map(({ time }) => time)].map((time) =>
    world.since(time),
  );
  const age = Math.min(world.age(policy) || Infinity, ...ages.filter((ms) => !Number.isNaN(ms)));
  if (age < PATIENCE_MS) return { severity: 'waits', says: `${update} for the operator to start it`, rule: RULE };
  const time = age === Infinity ? '' : ` in ${ageText(age)}`;
  return { severity: 'blocks', says: `${update}: no operator has started it${time}`, rule: RULE, ways };
}

/** A DataPolicy, or the partition that it left, with no operator behind it. */
export const noOperator = cause({
  id: 'no-operator',
  kind: 'StatefulSet',
  applies(set, world) {
    if (world.observed.written === true) return null;
    const facts = setFacts(set, world);
    const update = heldUpdate(facts, world);
    const policy = policyOf(set, world);
    if (policy !== undefined) return withPolicy(policy, facts, update, world);
    return update !== null && facts.partition === IDLE_PARTITION ? withoutPolicy(facts, update) : null;
  },
});
