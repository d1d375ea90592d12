import type { KubeObject } from '../../../schema/object.ts';
import { cause, type Found } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { type DataPolicy, IDLE_PARTITION, policySpec } from '../../base/data-policy.ts';
import { stoppedOperator } from '../../base/facts/operator.ts';
import { policyOf } from '../../base/facts/policy.ts';
import { belowPartition, revisionNamed, revisionRef, revisionText } from '../../base/facts/rollout.ts';
import { type SetFacts, setFacts } from '../../base/facts/set-facts.ts';
import { sinceSpecWrite } from '../../base/facts/workloads.ts';
import { type Fix, fix, risk } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { ageText, listed } from '../../base/text.ts';
import type { World } from '../../base/world.ts';
import { continueCommand, isOrphaned } from '../../policy/orphaned.ts';
import { gate } from '../../policy/reasons.ts';

/**
 * How long to wait before reporting that no operator is acting. A running operator reacts within seconds, and a standby
 * replica takes over within 20 s.
 */
const STUCK_AFTER_MS = 30_000;

const RULE = {
  text: 'Under a DataPolicy only the operator lowers the partition, so no member is updated while it is down. "kubectl rollout status" may report such a rollout as complete meanwhile.',
  source: 'docs/operator.md',
};

const findOperator = (namespace?: string): Fix =>
  fix(
    'check that the operator is installed and running',
    kubectl(namespace, 'get', 'pods', ...(namespace ? [] : ['-A']), '-l', 'app.kubernetes.io/name=perdure-operator'),
  );

/** The update that the partition holds back; null if there is none. */
function heldUpdate(facts: SetFacts, world: World) {
  const { updateRevision, partition, onDelete } = facts;
  const pods = belowPartition(facts).outdated;
  if (onDelete || updateRevision === '' || pods.length === 0) return null;
  return { pods, revision: revisionRef(facts, updateRevision, world), partition };
}

type Update = NonNullable<ReturnType<typeof heldUpdate>>;
type ExpiredLease = NonNullable<ReturnType<typeof stoppedOperator>>;

const updateText = ({ pods, revision, partition }: Update): string =>
  `the update of ${listed(pods)} to ${revisionText(revision)} waits at partition ${partition}`;

const leaseText = ({ namespace, name, ageMs }: ExpiredLease): string =>
  `no operator has renewed the Lease ${namespace}/${name} for ${ageText(ageMs)}`;

function withoutPolicy({ namespace, name }: SetFacts, update: Update): Found {
  const patch = '{"spec":{"updateStrategy":{"rollingUpdate":{"partition":0}}}}';
  return {
    severity: 'blocks',
    says: reason(
      'PartitionWithoutPolicy',
      update,
      (p) =>
        `${updateText(p)}, which the operator sets for a DataPolicy; that policy was deleted, or you may not read it`,
    ),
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

function orphaned({ set, namespace, name }: SetFacts): Found {
  const override = continueCommand(set as unknown as KubeObject);
  return {
    severity: 'blocks',
    says: gate.PolicyDeleted({}),
    rule: {
      text: 'Deleting a DataPolicy releases its StatefulSet only once no rollout or scale-down is in progress.',
      source: 'docs/reference/data-policies.md',
    },
    ways: [
      fix('look at what has changed', kubectl(namespace, 'rollout', 'history', `sts/${name}`)),
      fix('continue without a policy', override, risk('members restart or leave without a check of replication')),
    ],
  };
}

function withPolicy(policy: DataPolicy, facts: SetFacts, update: Update | null, world: World): Found | null {
  const lease = stoppedOperator(world);
  const advice = { rule: RULE, ways: [findOperator(lease?.namespace)] };
  const { phase } = policy.status ?? {};
  if (update === null || policySpec(policy).paused) {
    if (lease !== undefined) {
      const says = reason(
        'OperatorStopped',
        { lease },
        (p) => `the DataPolicy is not being applied: ${leaseText(p.lease)}`,
      );
      return { severity: 'warning', says, ...advice };
    }
    if (phase !== undefined || !(world.age(policy) > STUCK_AFTER_MS)) return null;
    const says = reason(
      'PolicyNotObserved',
      {},
      () => 'the DataPolicy is not being applied: no operator has written its status',
    );
    return { severity: 'warning', says, ...advice };
  }
  if (lease !== undefined) {
    const says = reason(
      'UpdateOperatorStopped',
      { ...update, lease },
      (p) => `${updateText(p)}: ${leaseText(p.lease)}`,
    );
    return { severity: 'blocks', says, ...advice };
  }
  if (phase !== undefined && phase !== 'Settled') return null;
  // Estimate how long the update has been waiting. The revision's age is not enough, because a rollback reuses an old
  // revision, so also consider the last write to the StatefulSet's spec.
  const ages = [
    world.age(policy),
    sinceSpecWrite(facts.set, world),
    world.since(revisionNamed(facts, facts.updateRevision, world)?.metadata.creationTimestamp),
  ];
  const age = Math.min(...ages.filter((ms) => !Number.isNaN(ms)));
  if (age < STUCK_AFTER_MS)
    return {
      severity: 'waits',
      says: reason('UpdateQueued', update, (p) => `${updateText(p)} for the operator to start it`),
      rule: RULE,
    };
  const says = reason(
    'UpdateNotStarted',
    { ...update, ageMs: age === Infinity ? undefined : age },
    (p) => `${updateText(p)}: no operator has started it${p.ageMs === undefined ? '' : ` in ${ageText(p.ageMs)}`}`,
  );
  return { severity: 'blocks', says, ...advice };
}

/** No operator is running to act on a DataPolicy, or to lower the partition that a policy left behind. */
export const noOperator = cause({
  id: 'no-operator',
  kind: 'StatefulSet',
  applies(set, world) {
    if (world.observed.written === true) return null;
    const facts = setFacts(set, world);
    const update = heldUpdate(facts, world);
    const policy = policyOf(set, world);
    if (policy !== undefined) return withPolicy(policy, facts, update, world);
    if (isOrphaned(set as unknown as KubeObject)) return orphaned(facts);
    return update !== null && facts.partition === IDLE_PARTITION ? withoutPolicy(facts, update) : null;
  },
});
